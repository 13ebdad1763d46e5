using Waverless.Events;

namespace Waverless.Tenancy;

/// <summary>Finds the tenant among the values of <c>CarryScoped</c>.</summary>
internal static class TenantBaggage
{
    /// <summary>Name of the value of <c>CarryScoped</c> that is the tenant. Its case is ignored.</summary>
    public const string TenantName = "tenant";

    extension(Baggage baggage)
    {
        /// <summary>The tenant, escaped as in a URL. Null if there is none.</summary>
        /// <remarks>Other values can differ for each request, so they must not separate keys.</remarks>
        public string? CarriedTenant =>
            baggage
                .Scoped?.Split('&')
                .FirstOrDefault(pair =>
                    pair.StartsWith(TenantName + "=", StringComparison.OrdinalIgnoreCase)
                )
                ?[(TenantName.Length + 1)..]
                is { Length: > 0 } tenant
                ? tenant
                : null;
    }
}
