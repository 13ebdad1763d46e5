using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.Tenancy;

/// <summary>Decides which tenant the calling code has, and which tenants the code can select.</summary>
internal static class TenantSelection
{
    extension(ContextRule rule)
    {
        /// <summary>Null if the host has not called <c>UseTenants</c>.</summary>
        public TenantSettings? Tenants => (rule.TenantSource as TenantContexts)?.Settings;
    }

    extension(AmbientContext)
    {
        /// <exception cref="InvalidOperationException">The function has another tenant.</exception>
        public static AmbientContext BeginTenant(AmbientTenant tenant) =>
            AmbientContext.Current?.OwnTenant is { } own && own != tenant.Key
                ? throw new InvalidOperationException(
                    $"The function runs for the tenant '{FairnessKeys.Of(own)}', and cannot leave that "
                        + "tenant. Send a message to a function with [AcrossTenants]."
                )
                : AmbientContext.BeginUnchecked(tenant);
    }

    extension(AmbientTenant caller)
    {
        /// <summary>Returns the caller's tenant in the standard spelling of the host's ids.</summary>
        /// <exception cref="ArgumentException">The id is no value of the type.</exception>
        public static AmbientTenant As(Type? idType)
        {
            var current = AmbientTenant.Current;
            return current with { Key = TenantSettings.Respell(current.Key, idType) };
        }

        /// <summary>Returns the tenant to which a service is confined. Null across tenants.</summary>
        /// <param name="service">Name of the service, for errors.</param>
        /// <param name="given">Tenant that the caller has named, in normal form, or null.</param>
        /// <exception cref="InvalidOperationException">The tenant is missing, or differs.</exception>
        public string? Demand(string service, string? given = null) =>
            caller.Demand(service, given, "key");

        /// <summary>Also takes the word by which errors refer to the given tenant.</summary>
        public string? Demand(string service, string? given, string noun) =>
            caller.Key is not null && (given ?? caller.Key) != caller.Key
                ? throw new InvalidOperationException(
                    $"The code runs for the tenant '{FairnessKeys.Of(caller.Key)}', and cannot use "
                        + $"{service} for '{FairnessKeys.Of(given)}'. Omit the {noun}."
                )
            : caller.IsAcross ? given
            : caller.Key
                ?? (caller.Access == TenantAccess.Denied ? null : given)
                ?? throw new InvalidOperationException(
                    $"{service} needs a tenant, but the calling code has none. Use TenantScope.Begin or "
                        + "TenantScope.BeginAcross."
                );
    }
}
