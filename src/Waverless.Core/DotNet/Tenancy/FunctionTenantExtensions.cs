using Waverless.Apps;
using Waverless.Flow;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Tenancy;

/// <summary>Declares functions that do not run for the tenant of their sender.</summary>
public static class FunctionTenantExtensions
{
    /// <inheritdoc cref="AcrossTenantsAttribute"/>
    public static FunctionBuilder AcrossTenants(this FunctionBuilder function) =>
        Set(function, TenantMode.Across);

    /// <inheritdoc cref="EachTenantAttribute"/>
    public static FunctionBuilder EachTenant(this FunctionBuilder function) =>
        Set(function, TenantMode.Each);

    /// <summary>Returns the tenant whose work has started the function, or null.</summary>
    public static string? GetSenderTenant(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return FairnessKeys.Of(context.Call.Tenant ?? context.Call.CurrentBaggage.Tenant);
    }

    internal static void Apply(SettingTarget target, TenantMode mode)
    {
        if (target.Nearer.Manifest.Tenants == TenantMode.Own)
        {
            Set(target.Function, mode);
        }
    }

    private static FunctionBuilder Set(FunctionBuilder function, TenantMode mode)
    {
        ArgumentNullException.ThrowIfNull(function);
        function.Change(declared =>
            declared.Manifest.Tenants == TenantMode.Own || declared.Manifest.Tenants == mode
                ? declared with
                {
                    Manifest = declared.Manifest with { Tenants = mode },
                }
                : throw new ManifestEditor(declared.Address, declared.Manifest).Invalid(
                    "It has both EachTenant and AcrossTenants; expected one of them."
                )
        );
        return function;
    }
}
