using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Functions;

/// <summary>A route for which a function has its own HTTP endpoint.</summary>
/// <param name="Function">Address of the function.</param>
/// <param name="Trigger">Trigger with the method and the route.</param>
/// <param name="Access">Authorization that requests need.</param>
internal sealed record OwnRoute(
    FunctionAddress Function,
    HttpTrigger Trigger,
    FunctionAccess Access
)
{
    /// <summary>The complete route, beginning with a slash.</summary>
    public string Path { get; } = Trigger.PathOf(Function);

    /// <summary>HTTP methods that the route accepts. A GET route also accepts HEAD.</summary>
    public IReadOnlyList<string> Methods { get; } =
        Trigger.Verb == HttpVerb.Get ? [HttpMethods.Get, HttpMethods.Head] : [Trigger.Method];

    /// <summary>Matches request paths against the route, ignoring parameter constraints.</summary>
    public TemplateMatcher Template =>
        field ??= new TemplateMatcher(TemplateParser.Parse(Path), new RouteValueDictionary());
}

/// <summary>
/// Maps endpoints for .NET functions that declare a route or authorization. All other functions
/// share the endpoints of <see cref="FunctionRoutes"/>.
/// </summary>
internal static class OwnRoutes
{
    /// <summary>Returns the routes that the functions of the host declare.</summary>
    public static List<OwnRoute> Find(IServiceProvider services) =>
        [
            .. from function in services.GetRequiredService<AppSources>().Functions
            from trigger in function.Manifest.Http
            where trigger.Route is not null || !function.Access.IsDefault
            select new OwnRoute(function.Address, trigger, function.Access),
        ];

    /// <summary>
    /// Returns the routes for a 405 (Method Not Allowed) response. These routes match the path of the
    /// request but not its HTTP method.
    /// </summary>
    /// <remarks>
    /// The list is empty if any route matches both the path and the method. In that case, a route
    /// constraint rejected the request, so 405 would be the wrong status.
    /// </remarks>
    public static IReadOnlyCollection<OwnRoute> FindOthers(
        IEnumerable<OwnRoute> own,
        HttpRequest request
    )
    {
        var same = own.Where(route => route.Template.TryMatch(request.Path, [])).ToList();
        return same.Exists(route => route.Methods.Contains(request.Method)) ? [] : same;
    }

    /// <exception cref="InvalidOperationException">
    /// A route or policy is not valid, or several functions have the same route.
    /// </exception>
    public static void Map(
        IEndpointRouteBuilder routes,
        IEnumerable<OwnRoute> own,
        FunctionEndpoint endpoint,
        FailureDetails details
    )
    {
        foreach (var path in own.GroupBy(one => one.Path, StringComparer.OrdinalIgnoreCase))
        {
            Map(routes, endpoint, details, [.. path]);
        }
    }

    private static void Map(
        IEndpointRouteBuilder routes,
        FunctionEndpoint endpoint,
        FailureDetails details,
        List<OwnRoute> same
    )
    {
        var pattern = Parse(routes, same[0]);
        foreach (var one in same)
        {
            var first = same.Find(other => other.Trigger.Verb == one.Trigger.Verb);
            if (first != one)
            {
                throw new InvalidOperationException(
                    $"The functions '{first!.Function}' and '{one.Function}' have the same route: "
                        + $"{one.Trigger.Method} {one.Path}. Give each function a different route."
                );
            }

            routes
                .Map(pattern, context => endpoint.InvokeAsync(context, one))
                .WithDisplayName($"Waverless: {one.Trigger.Method} {one.Path}")
                .WithMetadata(new HttpMethodMetadata(one.Methods), one, details)
                .WithMetadata([
                    .. AccessRules.MetadataOf(routes.ServiceProvider, one.Function, one.Access),
                ]);
        }

        // Reject the HTTP methods that no function on this route accepts. Order 1 gives this endpoint
        // a low priority, so the host can still map such a method on the same path.
        routes
            .Map(pattern, context => FunctionMethods.RejectAsync(context, same))
            .WithOrder(1)
            .WithDisplayName($"Waverless: {same[0].Path}");
    }

    /// <summary>
    /// Parses a route and validates its constraints. Without this check, an unknown constraint would
    /// make all requests to the host fail.
    /// </summary>
    private static RoutePattern Parse(IEndpointRouteBuilder routes, OwnRoute route)
    {
        try
        {
            var pattern = RoutePatternFactory.Parse(route.Path);
            var policies = routes.ServiceProvider.GetRequiredService<ParameterPolicyFactory>();
            foreach (var parameter in pattern.Parameters)
            {
                foreach (var policy in parameter.ParameterPolicies)
                {
                    policies.Create(parameter, policy);
                }
            }

            return pattern;
        }
        catch (Exception e) when (e is RoutePatternException or InvalidOperationException)
        {
            throw new InvalidOperationException(
                $"The route '{route.Trigger.Route}' of the function '{route.Function}' is not valid: "
                    + e.Message,
                e
            );
        }
    }
}
