using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.Tenancy;

/// <summary>Reads the tenant of a host that has <c>CarryScoped</c> instead of <c>UseTenants</c>.</summary>
internal static class CarriedTenants
{
    public static bool HasTenant(this CarriedServices? carried) =>
        carried?.Contains(TenantBaggage.TenantName) == true;

    /// <summary>Returns the tenant of code that reads through a service of the host, or null.</summary>
    public static string? TenantOfHost(this ContextRule rule, IServiceProvider? scope)
    {
        var ambient = AmbientContext.Current;
        return rule.Carried.HasTenant()
            ? rule.Read(
                ambient?.Inherited.Baggage ?? default,
                ambient?.Sender?.Scope(),
                scope,
                runsHooks: false
            ).CarriedTenant
            : null;
    }

    /// <summary>Returns the tenant to which an idempotency key belongs. Null if keys are shared.</summary>
    public static string? TenantOfKey(this ContextRule rule, Baggage sender)
    {
        if (rule.TenantSource is not null)
        {
            // The same text as for CarryScoped, whose records therefore stay valid.
            return Uri.EscapeDataString(FairnessKeys.Of(sender.Tenant) ?? "");
        }

        return sender.CarriedTenant ?? (rule.Carried.HasTenant() ? "" : null);
    }
}
