using System.Collections.Frozen;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Waverless.AspNetCore.Direct;
using Waverless.AspNetCore.Problems;

namespace Waverless.AspNetCore.Functions;

/// <summary>Maps <c>/{app}/{function}</c> and <c>/{app}</c>.</summary>
internal static class FunctionRoutes
{
    public const string App = "app";
    public const string Function = "function";
    public const string Rest = "rest";
    private const string NamePrefix = "Waverless: /{" + App + "}";

    public static void Map(
        IEndpointRouteBuilder routes,
        NodeAccess node,
        WaverlessHttpOptions options
    )
    {
        var own = OwnRoutes.Find(routes.ServiceProvider);
        var restricted = own.Where(route => !route.Access.IsDefault)
            .Select(route => route.Function);
        var endpoint = new FunctionEndpoint(
            node,
            new DirectCalls(node, options.DirectSilenceMax),
            restricted.ToFrozenSet(),
            own
        );
        var known = new RouteValueDictionary();
        if (!options.OwnsRoot)
        {
            known.Add(App, new KnownAppConstraint(node));
        }

        var details = new FailureDetails(routes.ServiceProvider, options);
        if (options.FunctionPolicy is { } policy)
        {
            routes = routes.MapGroup("").RequireAuthorization(policy);
        }

        var segmented = new RouteValueDictionary { [Rest] = new RouteSegmentConstraint(node) };
        Map(routes, $"/{{{App}}}/{{{Function}}}", known, endpoint, details);
        Map(routes, $"/{{{App}}}", known, endpoint, details);
        Map(routes, $"/{{{App}}}/{{{Function}}}/{{**{Rest}}}", segmented, endpoint, details);
        OwnRoutes.Map(routes, own, endpoint, details);
        new JobStatusRoute(node).Map(routes, details);
        if (options.OwnsRoot)
        {
            routes
                .Map(RoutePatternFactory.Parse("/{**path}"), NotFoundAsync)
                .WithOrder(int.MaxValue)
                .WithDisplayName("Waverless: nothing");
        }
    }

    /// <summary>
    /// Returns the path of the function that was requested. Null if the request did not address a
    /// function.
    /// </summary>
    public static string? PathOf(HttpContext context)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<OwnRoute>() is { } own)
        {
            return own.Path;
        }

        var name = context.GetEndpoint()?.DisplayName;
        if (name?.StartsWith(NamePrefix, StringComparison.Ordinal) != true)
        {
            return null;
        }

        var values = context.Request.RouteValues;
        return values[Function] is { } function ? $"/{values[App]}/{function}" : $"/{values[App]}";
    }

    private static void Map(
        IEndpointRouteBuilder routes,
        string pattern,
        RouteValueDictionary constraints,
        FunctionEndpoint endpoint,
        FailureDetails details
    ) =>
        routes
            .Map(
                RoutePatternFactory.Parse(pattern, defaults: null, parameterPolicies: constraints),
                endpoint.InvokeAsync
            )
            .WithDisplayName($"Waverless: {pattern}")
            .WithMetadata(details);

    private static Task NotFoundAsync(HttpContext context) =>
        ProblemWriter.WriteAsync(
            context,
            StatusTable.NotFound,
            "This path does not exist; expected /{app}/{function}."
        );
}

/// <summary>
/// Matches only the names of deployed apps, so that all other paths reach the host's own endpoints
/// and fallbacks.
/// </summary>
internal sealed class KnownAppConstraint(NodeAccess node) : IRouteConstraint
{
    public bool Match(
        HttpContext? httpContext,
        IRouter? route,
        string routeKey,
        RouteValueDictionary values,
        RouteDirection routeDirection
    ) => values[routeKey] is string app && node.Catalog.Apps.ContainsKey(app);
}

/// <summary>
/// Route constraint for URLs with extra segments after the function's name. Such a URL matches only
/// if the app handles HTTP requests itself or the function declares <c>partition: {route: N}</c>.
/// </summary>
internal sealed class RouteSegmentConstraint(NodeAccess node) : IRouteConstraint
{
    public bool Match(
        HttpContext? httpContext,
        IRouter? route,
        string routeKey,
        RouteValueDictionary values,
        RouteDirection routeDirection
    ) =>
        values[FunctionRoutes.App] is string app
        && values[FunctionRoutes.Function] is string name
        && node.Catalog.TryFind(app, name, out var function)
        && (function.Manifest.Home?.RouteSegment is not null || function.IsDirect);
}
