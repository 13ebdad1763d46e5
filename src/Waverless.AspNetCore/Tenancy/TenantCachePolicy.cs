using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Flow;

namespace Waverless.AspNetCore.Tenancy;

/// <summary>Gives each tenant its own entries in the output cache. It enables no caching.</summary>
internal sealed class TenantCachePolicy : IOutputCachePolicy
{
    private const string Name = "Waverless.Tenant";

    private static string Tenant => AmbientTenant.Current.Key ?? "";

    public static void Register(IServiceCollection services) =>
        services
            .AddOptions<OutputCacheOptions>()
            .Configure<IServiceProvider>(
                (options, provider) =>
                {
                    if (provider.GetService<TenantSettings>() is not null)
                    {
                        options.AddBasePolicy(new TenantCachePolicy());
                    }
                }
            );

    public ValueTask CacheRequestAsync(OutputCacheContext context, CancellationToken cancellation)
    {
        context.CacheVaryByRules.VaryByValues[Name] = Tenant;
        return default;
    }

    public ValueTask ServeFromCacheAsync(
        OutputCacheContext context,
        CancellationToken cancellation
    ) => default;

    public ValueTask ServeResponseAsync(OutputCacheContext context, CancellationToken cancellation)
    {
        // Middleware behind the cache can have determined the tenant after the lookup.
        context.AllowCacheStorage &= context.CacheVaryByRules.VaryByValues.Contains(
            new(Name, Tenant)
        );
        return default;
    }
}
