using System.Security.Cryptography;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol.Protocol;

namespace Waverless.Mcp;

/// <summary>A random id that separates the request ids of one client from those of other clients.</summary>
/// <remarks>No host stores the id, so each request can reach any host.</remarks>
/// <param name="Id">Empty if the request has none.</param>
internal sealed record ClientSession(string Id)
{
    public const string Header = "Mcp-Session-Id";

    public static void Begin(HttpResponse response) =>
        response.Headers[Header] = RandomNumberGenerator.GetHexString(32);

    public string KeyOf(RequestId request) => $"{Id} {request.Id is string} {request}";
}

/// <summary>Checks the origin of a request to <c>MapMcp</c>, and takes its session id.</summary>
internal sealed class ToolEndpoints : MatcherPolicy, IEndpointSelectorPolicy
{
    private static readonly Endpoint Forbidden = new(
        http =>
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
            return http.Response.WriteAsync(
                "The origin of this request may not call tools. Allow it with MapMcp().RequireCors().",
                http.RequestAborted
            );
        },
        null,
        "403 origin of a request for tools"
    );

    public override int Order => int.MaxValue;

    public static bool IsServer(Endpoint endpoint) =>
        endpoint
            .Metadata.GetOrderedMetadata<IProducesResponseTypeMetadata>()
            .Any(response => response.Type == typeof(JsonRpcError));

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => endpoints.Any(IsServer);

    public async Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        var request = httpContext.Request;
        var best = Enumerable
            .Range(0, candidates.Count)
            .Where(candidates.IsValidCandidate)
            .Select(index => candidates[index].Endpoint)
            .FirstOrDefault();
        if (best is null || !IsServer(best) || !HttpMethods.IsPost(request.Method))
        {
            return;
        }

        // The stateless transport of the SDK refuses this header.
        request.Headers.Remove(ClientSession.Header, out var id);
        httpContext.Features.Set(httpContext.Features.Get<ClientSession>() ?? new(id.ToString()));
        if (
            request.Headers.Origin is [{ } origin, ..]
            && !await IsAllowedAsync(httpContext, best, origin)
        )
        {
            httpContext.SetEndpoint(Forbidden);
        }
    }

    // An origin that equals the Host header proves nothing, because any name can resolve to this host.
    private static async Task<bool> IsAllowedAsync(
        HttpContext http,
        Endpoint endpoint,
        string origin
    )
    {
        var own = endpoint.Metadata.GetMetadata<ICorsMetadata>();
        var policy = (own as ICorsPolicyMetadata)?.Policy;
        if (
            own is not IDisableCorsAttribute
            && http.RequestServices.GetService<ICorsPolicyProvider>() is { } policies
        )
        {
            policy ??= await policies.GetPolicyAsync(
                http,
                (own as IEnableCorsAttribute)?.PolicyName
            );
        }

        return (policy is not null && (policy.AllowAnyOrigin || policy.IsOriginAllowed(origin)))
            || (Uri.TryCreate(origin, UriKind.Absolute, out var page) && page.IsLoopback);
    }
}
