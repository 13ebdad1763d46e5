using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Management;

namespace Waverless.AspNetCore.Outputs;

/// <summary>Keeps the host's output cache from delaying streams and from serving the node's state.</summary>
internal sealed class LiveCachePolicy : IOutputCachePolicy
{
    public static LiveCachePolicy Instance { get; } = new();

    // A later policy overrides an earlier one, so this policy must follow the base policies of the host.
    public static void Register(IServiceCollection services) =>
        services.PostConfigure<OutputCacheOptions>(options => options.AddBasePolicy(Instance));

    public ValueTask CacheRequestAsync(OutputCacheContext context, CancellationToken cancellation)
    {
        var metadata = context.HttpContext.GetEndpoint()?.Metadata;

        // These endpoints check their caller themselves, and a cached response would skip the check.
        if (metadata?.Contains(SignIn.ApiKeyMetadata) == true)
        {
            context.EnableOutputCaching = false;
        }

        // With the lock, a second reader would wait for the end of the first reader's stream.
        if (
            metadata?.GetMetadata<OwnRoute>() is { Streams: true }
            || MediaType.AcceptsEvents(context.HttpContext.Request)
        )
        {
            context.AllowLocking = false;
        }

        return default;
    }

    public ValueTask ServeFromCacheAsync(
        OutputCacheContext context,
        CancellationToken cancellation
    ) => default;

    public ValueTask ServeResponseAsync(
        OutputCacheContext context,
        CancellationToken cancellation
    ) => default;
}
