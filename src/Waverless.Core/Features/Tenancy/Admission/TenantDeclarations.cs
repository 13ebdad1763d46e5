using Waverless.Apps;

namespace Waverless.Tenancy;

/// <summary>Rejects the settings of functions that contradict the tenants of their app.</summary>
internal static class TenantDeclarations
{
    /// <exception cref="AppRejectedException">A function has such a setting.</exception>
    public static void Check(AppManifest app)
    {
        List<string>? errors = null;
        foreach (var function in app.Functions)
        {
            if (FindError(app, function) is { } error)
            {
                (errors ??= []).Add($"'{app.Name}/{function.Name}' {error}.");
            }
        }

        if (errors is not null)
        {
            throw new AppRejectedException(app.Name, AppRejectionCode.ManifestInvalid, errors);
        }
    }

    private static string? FindError(AppManifest app, FunctionManifest function) =>
        function switch
        {
            { Tenants: TenantMode.Own } when app.Tenancy is null => null,
            _ when app.Tenancy is null =>
                "has [EachTenant], [AcrossTenants] or 'tenants', but its app has no tenants. Call "
                    + "UseTenants without Except for the app, or remove the setting",
            { Tenants: TenantMode.Own, Timer: not null } =>
                "has a timer, which has no tenant. Add [EachTenant] or [AcrossTenants], or in a manifest "
                    + "'tenants: each' or 'tenants: across'",
            { Tenants: TenantMode.Each, Timer: null } =>
                "runs for each tenant, but has no timer. Add one, or remove [EachTenant] or 'tenants'",
            { Tenants: TenantMode.Across } and not { PartitionBy: null, Home: null } =>
                "runs across tenants, so it has no partition key. Remove [PartitionBy] or 'partition'",
            { Tenants: not TenantMode.Across, Instance: InstanceMode.Reuse } =>
                "has 'instance: reuse', which would pass memory from one tenant to the next. Use 'snapshot'",
            _ => null,
        };
}
