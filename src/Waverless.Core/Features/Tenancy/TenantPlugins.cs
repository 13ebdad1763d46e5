using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Tenancy;

/// <summary>Lists the plugins by which tenants extend a node.</summary>
internal static class TenantPlugins
{
    /// <summary>A host without tenants only checks that its apps declare none.</summary>
    public static IPlugin[] Of(TenantSettings? settings, IStorageEngine local)
    {
        var deployment = new TenantDeployment(
            settings,
            hasCustomEngine: local.As<IRepartitionable>() is null
        );
        return settings is null
            ? [deployment]
            :
            [
                deployment,
                settings,
                new TenantAuthority(),
                new TenantMapping(settings),
                new TenantFairness(),
            ];
    }
}
