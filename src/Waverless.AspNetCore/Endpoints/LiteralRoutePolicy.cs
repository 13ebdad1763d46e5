using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>
/// Removes the shared endpoints where the literal route of a .NET function always wins. Routing would
/// otherwise collect their values and check their constraints for each request.
/// </summary>
internal sealed class LiteralRoutePolicy(IServiceProvider services)
    : MatcherPolicy,
        INodeBuilderPolicy
{
    /// <summary>Last, so that the method, the host and the media type have already matched.</summary>
    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints)
    {
        // The endpoints are sorted by priority.
        if (
            endpoints is not [RouteEndpoint { RoutePattern.Parameters.Count: 0 } first, _, ..]
            || first.Metadata.GetMetadata<OwnRoute>() is null
            || endpoints.Skip(1).Any(one => one.Metadata.GetMetadata<SharedRoute>() is null)
        )
        {
            return false;
        }

        // Another policy could still reject the function's endpoint.
        return !services
            .GetServices<MatcherPolicy>()
            .Any(policy =>
                (
                    policy is IEndpointSelectorPolicy selector
                    && selector.AppliesToEndpoints(endpoints)
                )
                || (
                    policy is INodeBuilderPolicy and not LiteralRoutePolicy && policy.Order == Order
                )
            );
    }

    public IReadOnlyList<PolicyNodeEdge> GetEdges(IReadOnlyList<Endpoint> endpoints) =>
        [new PolicyNodeEdge(this, [endpoints[0]])];

    public PolicyJumpTable BuildJumpTable(
        int exitDestination,
        IReadOnlyList<PolicyJumpTableEdge> edges
    ) => new Table(edges[0].Destination);

    private sealed class Table(int destination) : PolicyJumpTable
    {
        public override int GetDestination(HttpContext httpContext) => destination;
    }
}
