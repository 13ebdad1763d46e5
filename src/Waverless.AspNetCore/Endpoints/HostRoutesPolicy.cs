using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Waverless.AspNetCore.Functions;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>
/// Hides the endpoints that all uploaded apps share from the paths of the host's own endpoints, unless
/// the request addresses a function.
/// </summary>
/// <remarks>
/// The shared endpoints accept every method and media type. Routing would therefore never respond with
/// 405 or 415 on a path that they can match.
/// </remarks>
internal sealed class HostRoutesPolicy : MatcherPolicy, INodeBuilderPolicy
{
    /// <summary>Lower than the order of the policies for methods and media types.</summary>
    public override int Order => -2000;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) =>
        endpoints.Any(IsShared) && endpoints.Any(IsOfHost);

    public IReadOnlyList<PolicyNodeEdge> GetEdges(IReadOnlyList<Endpoint> endpoints)
    {
        var routes = endpoints.OfType<RouteEndpoint>().Where(IsShared).ToArray();
        return
        [
            new PolicyNodeEdge(routes, endpoints),
            new PolicyNodeEdge(this, [.. endpoints.Where(one => !IsShared(one))]),
        ];
    }

    public PolicyJumpTable BuildJumpTable(
        int exitDestination,
        IReadOnlyList<PolicyJumpTableEdge> edges
    )
    {
        var all = edges.Single(edge => edge.State is RouteEndpoint[]);
        var withoutShared = edges.Single(edge => edge.State is not RouteEndpoint[]);
        return new Table((RouteEndpoint[])all.State, all.Destination, withoutShared.Destination);
    }

    private static bool IsShared(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<SharedRoute>() is not null;

    /// <summary>Returns whether an endpoint belongs to the host and is not a fallback.</summary>
    private static bool IsOfHost(Endpoint endpoint) =>
        endpoint is RouteEndpoint { Order: < int.MaxValue - 1 } && !FunctionRoutes.IsOwn(endpoint);

    private sealed class Table(RouteEndpoint[] routes, int all, int withoutShared) : PolicyJumpTable
    {
        public override int GetDestination(HttpContext httpContext)
        {
            foreach (var route in routes)
            {
                var shared = route.Metadata.GetRequiredMetadata<SharedRoute>();
                if (shared.AddressesFunction(route.RoutePattern, httpContext.Request.Path))
                {
                    return all;
                }
            }

            return withoutShared;
        }
    }
}
