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
    /// Maps <c>/health</c> with a lower priority than the host's routes, but a higher priority than
    /// the host's fallback routes.
    /// </summary>
    /// <remarks>
    /// A constrained route parameter lets the host's literal routes take precedence. A high
    /// <c>Order</c> does the same for routes with parameters. If
    /// <see cref="WaverlessHttpOptions.OwnsRoot"/> is set, <c>Order</c> is 0, so that <c>/{app}</c>
    /// does not handle <c>/health</c>.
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
