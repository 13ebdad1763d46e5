using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Lets other endpoints and fallbacks win where <see cref="SharedRoute.GivesWay"/>.</summary>
internal sealed class UnmatchedPathPolicy : MatcherPolicy, IEndpointSelectorPolicy
{
    public override int Order => 1;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) =>
        endpoints.Any(one => SharedOf(one) is not null) && endpoints.Any(IsLessSpecific);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        var (weak, hasOther) = (-1, false);
        for (var i = 0; i < candidates.Count; i++)
        {
            if (candidates.IsValidCandidate(i))
            {
                var shared = SharedOf(candidates[i].Endpoint);
                hasOther |= shared is null;
                weak = shared?.GivesWay(candidates[i].Values) == true ? i : weak;
            }
        }

        if (hasOther && weak >= 0)
        {
            candidates.SetValidity(weak, false);
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns whether routing alone could prefer the shared catch-all route.</summary>
    private static bool IsLessSpecific(Endpoint endpoint) =>
        SharedOf(endpoint) is null
        && endpoint is RouteEndpoint route
        && (route.Order > 0 || route.RoutePattern.Parameters.Any(one => one.IsCatchAll));

    private static SharedRoute? SharedOf(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<SharedRoute>();
}
