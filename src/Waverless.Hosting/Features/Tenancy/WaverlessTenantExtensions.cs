using Waverless.Hosting;
using Waverless.Hosting.Exports;
using Waverless.Hosting.Tenancy;
using Waverless.Tenancy;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Separates the data and work of tenants.</summary>
public static class WaverlessTenantExtensions
{
    /// <summary>Gives each tenant its own keys, entities, workflows, jobs and timers, in all apps.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">Names the source of a request's tenant, and the shared data.</param>
    public static IWaverlessBuilder UseTenants(
        this IWaverlessBuilder builder,
        Action<TenantsBuilder> configure
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        var sources = WaverlessServiceCollectionExtensions.Sources(builder.Services);
        if (sources.Tenants is null)
        {
            builder.Services.AddSingleton(sources.Tenants = new());
            builder.Services.AddSingleton<ICurrentTenant, CurrentTenant>();
            builder.Services.AddSingleton<ITenants, HostTenants>();
        }

        configure(new(builder, sources.Tenants));
        return builder;
    }
}
