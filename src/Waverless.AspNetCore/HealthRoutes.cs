using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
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

    public static void Map(IEndpointRouteBuilder routes, WaverlessHttpOptions options)
    {
        Map(routes, "live");
        Map(routes, "ready");
        MapAll(routes, options);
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
}
