using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Functions;
using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Tenancy;

/// <summary>Gives each tenant and partition key its own entries in the output cache.</summary>
internal sealed class TenantCachePolicy(NodeAccess node) : IOutputCachePolicy
{
    private const string Name = "Waverless.Tenant";

    public static void Register(IServiceCollection services) =>
        services
            .AddOptions<OutputCacheOptions>()
            .Configure<IServiceProvider>(
                (options, provider) => options.AddBasePolicy(new TenantCachePolicy(new(provider)))
            );

    public ValueTask CacheRequestAsync(OutputCacheContext context, CancellationToken cancellation)
    {
        foreach (var (name, value) in KeysOf(context.HttpContext))
        {
            context.CacheVaryByRules.VaryByValues[name] = value;
        }

        return default;
    }

    public ValueTask ServeFromCacheAsync(
        OutputCacheContext context,
        CancellationToken cancellation
    ) => default;

    public ValueTask ServeResponseAsync(OutputCacheContext context, CancellationToken cancellation)
    {
        // Middleware behind the cache can have determined the tenant or the user after the lookup.
        context.AllowCacheStorage &= KeysOf(context.HttpContext)
            .All(context.CacheVaryByRules.VaryByValues.Contains);
        return default;
    }

    /// <summary>Returns the values outside the URL that select the data of a request.</summary>
    private IEnumerable<KeyValuePair<string, string>> KeysOf(HttpContext http)
    {
        if (node.Tenants is not null)
        {
            yield return new(Name, AmbientTenant.Current.Key ?? "");
        }

        var function = FunctionOf(http)?.Manifest;
        if (function?.Home?.Header is { } home)
        {
            yield return new($"{Name}.{home}", $"{http.Request.Headers[home]}");
        }

        foreach (var place in function?.PartitionBy?.Places ?? [])
        {
            if (place.Part == KeyInputPart.Header)
            {
                yield return new($"{Name}.{place.Name}", $"{http.Request.Headers[place.Name]}");
            }
            else if (place.Part == KeyInputPart.Claim)
            {
                var values = ClaimValues.Of(http.User, place.Name).Select(Uri.EscapeDataString);
                yield return new($"{Name}.claim.{place.Name}", string.Join(',', values));
            }
        }
    }

    private DeployedFunction? FunctionOf(HttpContext http)
    {
        var (metadata, values) = (http.GetEndpoint()?.Metadata, http.Request.RouteValues);
        return metadata?.GetMetadata<OwnRoute>() is { Function: var own }
                ? FunctionEndpoint.Find(node.Catalog, own.App, own.Function)
            : metadata?.GetMetadata<SharedRoute>() is not null
            && values[FunctionRoutes.App] is string app
                ? FunctionEndpoint.Find(
                    node.Catalog,
                    app,
                    values[FunctionRoutes.Function] as string
                )
            : null;
    }
}
