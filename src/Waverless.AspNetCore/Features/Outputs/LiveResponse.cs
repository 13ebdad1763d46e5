using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.OutputCaching;

namespace Waverless.AspNetCore.Outputs;

/// <summary>Prepares responses whose parts must reach the client as soon as they are written.</summary>
internal static class LiveResponse
{
    /// <summary>Turns off the buffers of the host's middleware and of nginx.</summary>
    public static void DisableBuffering(HttpContext context)
    {
        context.Response.Headers.TryAdd("X-Accel-Buffering", "no");
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
    }

    /// <summary>Prepares the node's own server-sent events, which no cache may store.</summary>
    public static void PrepareNodeEvents(HttpContext context)
    {
        context.Response.Headers.CacheControl = "no-store";
        DisableBuffering(context);
        DisableOutputCache(context);
    }

    /// <summary>
    /// Prepares a function's server-sent events, which are cached only if their endpoint asks for it.
    /// </summary>
    public static void PrepareFunctionEvents(HttpContext context)
    {
        DisableBuffering(context);
        var metadata = context.GetEndpoint()?.Metadata;
        if (metadata?.Any(one => one is IOutputCachePolicy or OutputCacheAttribute) != true)
        {
            DisableOutputCache(context);
        }
    }

    // The output cache ignores the header Cache-Control.
    private static void DisableOutputCache(HttpContext context)
    {
        if (context.Features.Get<IOutputCacheFeature>() is { } cache)
        {
            cache.Context.AllowCacheStorage = false;
        }
    }
}
