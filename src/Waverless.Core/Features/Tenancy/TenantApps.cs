using System.Runtime.CompilerServices;
using Waverless.Apps;

namespace Waverless.Tenancy;

/// <summary>The properties that tenants add to deployed apps and functions.</summary>
internal static class TenantApps
{
    private static readonly ConditionalWeakTable<AppManifest, KeyClasses> Classes = [];

    extension(DeployedApp app)
    {
        /// <summary>Null if the app has no tenants.</summary>
        public KeyClasses? KeyClasses =>
            app.Manifest.HasTenants
                ? Classes.GetValue(app.Manifest, static manifest => KeyClasses.Of(manifest)!)
                : null;
    }

    extension(DeployedFunction function)
    {
        /// <summary>The declared timer if it fires for each tenant. Otherwise null.</summary>
        public FunctionTimer? TenantTimer =>
            function is { Manifest.Tenants: TenantMode.Each, App.Manifest.HasTenants: true }
                ? function.Manifest.Timer
                : null;
    }
}
