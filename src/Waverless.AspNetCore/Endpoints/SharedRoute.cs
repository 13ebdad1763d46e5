using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Metadata of an endpoint whose route has parameters for the app and the function.</summary>
/// <param name="node">The host's node.</param>
/// <param name="segments">Number of segments of the route, without the prefix of a group.</param>
internal sealed class SharedRoute(NodeAccess node, int segments)
{
    /// <inheritdoc cref="WaverlessHttpOptions.OwnsRoot"/>
    public bool OwnsRoot { get; init; }

    /// <summary>Returns whether a path that matches the route names a deployed function.</summary>
    public bool AddressesFunction(RoutePattern route, PathString path)
    {
        var rest = path.Value.AsSpan().Trim('/');
        for (var i = segments; i < route.PathSegments.Count; i++)
        {
            Take(ref rest);
        }

        var app = Take(ref rest).ToString();
        var function = rest.IsEmpty ? null : Take(ref rest).ToString();
        return FunctionEndpoint.Find(node.Catalog, app, function) is { App.HasHttpTriggers: true };
    }

    public int CountPrefixSegments(RoutePattern route) => route.PathSegments.Count - segments;

    /// <summary>Returns whether any other endpoint that matches the path takes precedence.</summary>
    public bool GivesWay(RouteValueDictionary? values) =>
        values?[FunctionRoutes.Rest] is not null
            ? FunctionPaths.ClaimOf(node.Catalog, values) == PathClaim.Unmatched
            : !OwnsRoot
                && values?[FunctionRoutes.App] is string name
                && node.Catalog.Apps.TryGetValue(name, out var app)
                && !app.HasHttpTriggers;

    private static ReadOnlySpan<char> Take(ref ReadOnlySpan<char> path)
    {
        var end = path.IndexOf('/');
        var segment = end < 0 ? path : path[..end];
        path = end < 0 ? [] : path[(end + 1)..];
        return segment;
    }
}
