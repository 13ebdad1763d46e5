using System.Diagnostics;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;

namespace Waverless.AspNetCore.Direct;

/// <summary>
/// Adds the node's own headers to a request that is forwarded to an app's server.
/// </summary>
internal static class ExchangeHeaders
{
    /// <summary>
    /// Header with the id of the invocation. The app sends the id back when it calls the platform.
    /// </summary>
    public const string Call = "Waverless-Call";

    private const string ForwardedFor = "X-Forwarded-For";
    private const string ForwardedProto = "X-Forwarded-Proto";
    private const string TraceParent = "traceparent";
    private const string TraceState = "tracestate";

    /// <summary>
    /// Sets headers for the invocation id, the caller's IP address, the URL scheme and the current
    /// trace, if any. Removes values that the caller sent under the same names.
    /// </summary>
    public static void Set(HttpRequestHeaders headers, HttpContext context, string call)
    {
        Replace(headers, Call, call);
        Replace(headers, ForwardedFor, context.Connection.RemoteIpAddress?.ToString());
        Replace(headers, ForwardedProto, context.Request.Scheme);
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } activity)
        {
            Replace(headers, TraceParent, activity.Id);
            Replace(headers, TraceState, activity.TraceStateString);
        }

        RemoveLookalikes(headers, context.Request.Headers);
    }

    /// <summary>
    /// Removes each header whose name differs from another header only in underscores. CGI and WSGI
    /// servers treat <c>X_User</c> as <c>X-User</c>, so a caller could otherwise override a header of
    /// the node or of a gateway.
    /// </summary>
    private static void RemoveLookalikes(HttpRequestHeaders headers, IHeaderDictionary sent)
    {
        foreach (var (name, _) in sent)
        {
            if (!name.Contains('_', StringComparison.Ordinal))
            {
                continue;
            }

            var original = name.Replace('_', '-');
            var isTaken =
                sent.ContainsKey(original)
                || headers.NonValidated.Contains(original)
                || original.Equals(ForwardedFor, StringComparison.OrdinalIgnoreCase);
            if (isTaken && headers.NonValidated.Contains(name))
            {
                headers.Remove(name);
            }
        }
    }

    private static void Replace(HttpRequestHeaders headers, string name, string? value)
    {
        headers.Remove(name);
        if (!string.IsNullOrEmpty(value))
        {
            headers.TryAddWithoutValidation(name, value);
        }
    }
}
