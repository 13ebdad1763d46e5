using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Tenancy;

namespace Waverless.Hosting.Tenancy;

/// <summary>Adds the tenants of a host to its <see cref="ContextRule"/>.</summary>
internal static class HostTenantContexts
{
    /// <summary>Returns null if the host has no tenants.</summary>
    /// <exception cref="InvalidOperationException">Another setting contradicts the tenants.</exception>
    public static TenantContexts? Create(IServiceProvider services)
    {
        if (services.GetService<TenantSettings>() is not { } settings)
        {
            return null;
        }

        var error = services.GetService<CarriedServices>().HasTenant()
            ? "replaces CarryScoped(\"tenant\"). Remove it, and let the service read ICurrentTenant"
            : null;
        return error is null
            ? new(settings)
            : throw new InvalidOperationException($"UseTenants {error}.");
    }
}
