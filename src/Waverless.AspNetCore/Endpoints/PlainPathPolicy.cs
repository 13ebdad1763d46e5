using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Waverless.AspNetCore.Functions;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>
/// Decides which endpoint gets a request for <c>/{app}/{function}</c> if several match. A route of the host
/// wins if it names the app or the function. Functions whose names differ only in case are told apart.
/// </summary>
internal sealed class PlainPathPolicy : MatcherPolicy, IEndpointSelectorPolicy
{
    public override int Order => 0;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) =>
        endpoints.Any(one => endpoints.Any(other => CanWin(other, one)));

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        var path = httpContext.Request.Path.Value.AsSpan().TrimEnd('/');
        for (var i = 0; i < candidates.Count; i++)
        {
            for (var j = 0; j < candidates.Count && candidates.IsValidCandidate(i); j++)
            {
                var (one, other) = (candidates[i].Endpoint, candidates[j].Endpoint);
                if (
                    candidates.IsValidCandidate(j)
                    && CanWin(other, one)
                    && (
                        PlainOf(other) is null
                        || !path.EndsWith(PlainOf(one)!.Path, StringComparison.Ordinal)
                    )
                )
                {
                    candidates.SetValidity(i, false);
                }
            }
        }

        return Task.CompletedTask;
    }

    private static OwnRoute? PlainOf(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<OwnRoute>() is { Trigger.Route: null } route ? route : null;

    private static bool CanWin(Endpoint other, Endpoint function)
    {
        if (PlainOf(function) is not { } plain || other is not RouteEndpoint { Order: <= 0 } route)
        {
            return false;
        }

        var prefix = ((RouteEndpoint)function).RoutePattern.PathSegments.Count - 2;
        return FunctionRoutes.IsOwn(other)
            ? PlainOf(other) is { } twin && twin.Function != plain.Function
            : route
                .RoutePattern.PathSegments.Skip(prefix)
                .Any(segment => segment.Parts is [{ IsLiteral: true }]);
    }
}
