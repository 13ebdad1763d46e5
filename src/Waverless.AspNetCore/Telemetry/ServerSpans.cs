using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using OpenTelemetry.Trace;
using Waverless.AspNetCore.Functions;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>
/// Adds the spans of the web server to traces. They are the parents of function spans.
/// </summary>
internal static class ServerSpans
{
    public static void Add(TracerProviderBuilder trace) =>
        trace.AddAspNetCoreInstrumentation(options =>
        {
            options.Filter = ShouldTrace;
            options.EnrichWithHttpResponse = NameFunction;
        });

    /// <summary>
    /// Returns whether the request should be traced. Requests for metrics and health checks are not
    /// traced.
    /// </summary>
    private static bool ShouldTrace(HttpContext context) =>
        !context.Request.Path.StartsWithSegments("/metrics", StringComparison.OrdinalIgnoreCase)
        && !context.Request.Path.StartsWithSegments("/health", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Names the span after the function. Otherwise all functions would share one route name.
    /// </summary>
    private static void NameFunction(Activity span, HttpResponse response)
    {
        var context = response.HttpContext;
        if (
            response.StatusCode != StatusCodes.Status404NotFound
            && FunctionRoutes.PathOf(context) is { } path
        )
        {
            span.DisplayName = $"{context.Request.Method} {path}";
            span.SetTag("http.route", path);
        }
    }
}
