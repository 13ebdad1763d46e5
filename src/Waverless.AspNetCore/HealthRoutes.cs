using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Constraints;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.AspNetCore.Problems;

namespace Waverless.AspNetCore;

/// <summary>
/// Maps <c>/health</c>, which reports all health checks of the host, and a route for each of the
/// tags <c>live</c> and <c>ready</c>. Probes have no user, so the routes allow anonymous access
/// regardless of the host's policies.
/// </summary>
internal static class HealthRoutes
{
    private const string All = "health";

    public static void Map(RouteGroupBuilder group, WaverlessHttpOptions options)
    {
        var routes = WithoutRestrictions(group);
        Map(routes, "live");
        Map(routes, "ready");
        MapAll(routes, options);
    }

    /// <summary>
    /// Returns a subgroup that undoes the later conventions of a group, unless they cannot fail a probe.
    /// </summary>
    private static RouteGroupBuilder WithoutRestrictions(RouteGroupBuilder group)
    {
        var before = new ConditionalWeakTable<EndpointBuilder, Snapshot>();
        var probes = group.MapGroup("");
        ((IEndpointConventionBuilder)group).Add(endpoint =>
            before.AddOrUpdate(
                endpoint,
                new(
                    [.. endpoint.Metadata],
                    endpoint.FilterFactories.Count,
                    endpoint.RequestDelegate
                )
            )
        );
        ((IEndpointConventionBuilder)probes).Add(endpoint =>
        {
            if (before.TryGetValue(endpoint, out var snapshot))
            {
                snapshot.Restore(endpoint);
            }
        });
        return probes;
    }

    private static void Map(IEndpointRouteBuilder routes, string tag) =>
        routes
            .MapHealthChecks(
                "/health/" + tag,
                new HealthCheckOptions { Predicate = check => check.Tags.Contains(tag) }
            )
            .AllowAnonymous();

    /// <summary>
    /// Maps <c>/health</c> so that the host can override it. The host's own routes take precedence,
    /// except for fallback routes.
    /// </summary>
    /// <remarks>
    /// This route has a low priority because of its high <c>Order</c>. With
    /// <see cref="WaverlessHttpOptions.OwnsRoot"/>, <c>Order</c> must be 0, or the route
    /// <c>/{app}</c> would capture <c>/health</c>. The host's literal <c>/health</c> route still wins
    /// in that case, because this route uses a parameter instead of a literal.
    /// </remarks>
    private static void MapAll(IEndpointRouteBuilder routes, WaverlessHttpOptions options)
    {
        var checks = routes.ServiceProvider.GetRequiredService<HealthCheckService>();
        var only = new RouteValueDictionary { [All] = new StringRouteConstraint(All) };
        routes
            .Map(
                RoutePatternFactory.Parse($"/{{{All}}}", defaults: null, parameterPolicies: only),
                async context =>
                    await HealthResponse.WriteAsync(
                        context,
                        await checks.CheckHealthAsync(context.RequestAborted)
                    )
            )
            .WithDisplayName("Waverless: health")
            .WithOrder(options.OwnsRoot ? 0 : int.MaxValue - 1)
            .WithMetadata(new FailureDetails(routes.ServiceProvider, options))
            .AllowAnonymous();
    }

    private sealed record Snapshot(object[] Metadata, int Filters, RequestDelegate? Handler)
    {
        public void Restore(EndpointBuilder endpoint)
        {
            endpoint.RequestDelegate = Handler;
            while (endpoint.FilterFactories.Count > Filters)
            {
                endpoint.FilterFactories.RemoveAt(Filters);
            }

            List<object> kept =
            [
                .. Metadata,
                .. endpoint
                    .Metadata.Skip(Metadata.Length)
                    .Where(item =>
                        item
                            is ICorsMetadata
                                or DisableRateLimitingAttribute
                                or IDisableHttpMetricsMetadata
                    ),
            ];
            endpoint.Metadata.Clear();
            kept.ForEach(endpoint.Metadata.Add);
        }
    }
}
