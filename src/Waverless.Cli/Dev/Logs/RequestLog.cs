using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Problems;

namespace Waverless.Cli.Dev.Logs;

/// <summary>
/// Middleware that logs each HTTP call of a function and the reason if it failed.
/// </summary>
internal sealed class RequestLog(ILogSink sink, TimeProvider time)
{
    /// <summary>Paths of the node itself, which are not logged.</summary>
    private static readonly string[] IgnoredPaths =
    [
        "/_waverless",
        "/appmgmt",
        "/health",
        "/metrics",
    ];

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var path = context.Request.Path;
        if (IgnoredPaths.Any(own => path.StartsWithSegments(own, StringComparison.Ordinal)))
        {
            await next(context);
            return;
        }

        var began = time.GetTimestamp();
        await next(context);
        var status = context.Response.StatusCode;
        var problem = context.Features.Get<Problem>();
        var reason = problem is null ? "" : $": {problem.Detail ?? problem.Kind.Title}";
        sink.Add(
            new LogEntry(
                time.GetUtcNow(),
                status >= StatusCodes.Status400BadRequest ? LogKind.Failure : LogKind.Call,
                path.Value!.TrimStart('/'),
                $"{context.Request.Method} {status}{reason}",
                time.GetElapsedTime(began).TotalMilliseconds
            )
        );
    }
}
