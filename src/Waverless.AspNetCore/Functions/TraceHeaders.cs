using System.Diagnostics;
using Microsoft.AspNetCore.Http;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Reads and writes W3C trace headers. Normally, the web server's activity continues the caller's
/// trace. The server creates that activity only if a listener is registered. Without an activity,
/// this class reads the trace from the request's headers.
/// </summary>
internal static class TraceHeaders
{
    private const string Response = "traceresponse";

    /// <summary>
    /// Returns the trace in the request's headers. Null if there is none, or if the current
    /// activity already continues it.
    /// </summary>
    public static ActivityContext? Incoming(HttpContext context)
    {
        if (Activity.Current is not null)
        {
            return null;
        }

        var headers = context.Request.Headers;
        return
            headers.TraceParent.Count == 1
            && ActivityContext.TryParse(
                headers.TraceParent,
                headers.TraceState,
                isRemote: true,
                out var parsed
            )
            ? parsed
            : null;
    }

    /// <summary>
    /// Adds the id of the current span to the response if the span is recorded or the request
    /// contained a trace context.
    /// </summary>
    public static void AddToResponse(HttpContext context)
    {
        if (
            Activity.Current is { IdFormat: ActivityIdFormat.W3C } activity
            && (activity.Recorded || activity.HasRemoteParent)
        )
        {
            context.Response.Headers[Response] = activity.Id;
        }
    }
}
