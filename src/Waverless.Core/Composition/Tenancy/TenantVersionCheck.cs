using Waverless.Apps;
using Waverless.Repartitioning;

namespace Waverless.Tenancy;

/// <summary>Runs a <see cref="TenantSurvey"/> for the apps that have or had tenants.</summary>
internal sealed class TenantVersionCheck : IVersionCheck
{
    /// <summary>Returns whether a version or the layout of the data has tenants.</summary>
    public bool IsNeeded(AppManifest version, PartitionLayout? stored) =>
        version.Tenancy is not null || stored?.Rules.Contains(PartitionRule.OfTenants) == true;

    public Task CheckAsync(
        LayoutStore store,
        AppManifest version,
        PartitionLayout? known,
        bool isDeployed,
        ILayoutPeers? peers
    ) =>
        new TenantSurvey(store, version)
        {
            IsServed = id => peers?.IsServed(id) ?? true,
        }.CheckAsync(known, isDeployed);

    public async Task<string?> FindUnreachableAsync(LayoutStore store, DeployedApp app) =>
        app.Manifest.HasTenants
        && await new TenantSurvey(store, app.Manifest).FindOrphanAsync(0) is { } orphan
            ? $"An earlier version has stored the key {orphan} without a tenant. Share the key, or "
                + "move it below '~tenant/TENANT/' with the management API"
            : null;
}
