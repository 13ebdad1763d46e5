using Waverless.Apps;
using Waverless.Runtime;

namespace Waverless.Tenancy;

/// <summary>Gives versions their tenants, and rejects the declarations that contradict the host.</summary>
/// <param name="tenants">Null if the host has no tenants.</param>
/// <param name="hasCustomEngine">Whether the store cannot meter tenants.</param>
internal sealed class TenantDeployment(TenantSettings? tenants, bool hasCustomEngine)
    : IDeploymentRule
{
    public bool AppliesTo(DeployedFunction function) => false;

    public AppVersion Adapt(AppVersion version)
    {
        version = tenants?.Apply(version) ?? version;
        return
            hasCustomEngine
            && version.Package.Manifest is { Tenancy: not null } app
            && (app.Quota is not null || tenants?.HasQuota == true)
            ? throw new AppRejectedException(
                app.Name,
                AppRejectionCode.ManifestInvalid,
                ["Quotas of tenants need a built-in storage engine. Remove the quota."]
            )
            : version;
    }

    public Confinement Grant(string app, Confinement grants)
    {
        var isShared = grants.HasAnyTenant || grants.HasAllTenants;
        var owner =
            grants.OwnerOf is { } select && tenants is not null
                ? TenantSettings.Parse(ConfinementRules.Ask(select, app) ?? "", tenants.IdType)
                : default;
        var error = (IsOwned: grants.OwnerOf is not null, HasTenants: tenants is not null) switch
        {
            (IsOwned: false, HasTenants: true) when !isShared =>
                "The app is confined and the host has tenants. The host must name the app's tenant with "
                    + "allow.Tenant(app => ...), or grant allow.AnyTenant().",
            (IsOwned: false, _) => null,
            (_, HasTenants: false) =>
                "The host grants allow.Tenant, but has no tenants. Add UseTenants, or remove the grant.",
            _ when isShared =>
                "The host grants both allow.Tenant and AnyTenant or AllTenants. Remove one.",
            _ when owner.Key is null =>
                $"The tenant that allow.Tenant returns {owner.Error ?? "is empty"}.",
            _ => null,
        };
        return error is null
            ? grants with
            {
                Owner = owner.Key,
            }
            : throw new AppRejectedException(app, AppRejectionCode.StartFailed, [error]);
    }

    public void CheckFunctions(AppManifest app) => TenantDeclarations.Check(app);

    public void CheckKeys(AppManifest app) => tenants?.CheckKeys(app);
}
