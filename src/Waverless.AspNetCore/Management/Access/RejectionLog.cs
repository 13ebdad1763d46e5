using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Logs a limited number of rejected requests per minute, so that a client cannot flood the log.
/// Thread-safe.
/// </summary>
internal sealed class RejectionLog(ILogger logger, TimeProvider time)
{
    /// <summary>
    /// Maximum number of rejected requests logged per minute. One more entry states that further
    /// requests were rejected.
    /// </summary>
    public const int PerMinuteMax = 20;

    private readonly Lock _lock = new();
    private long _minute;
    private int _count;

    public void Add(HttpContext context, string code)
    {
        var count = Count();
        if (count <= PerMinuteMax)
        {
            Log.ManagementRefused(
                logger,
                context.Request.Path,
                context.Connection.RemoteIpAddress,
                code
            );
        }
        else if (count == PerMinuteMax + 1)
        {
            Log.MoreRefused(logger, PerMinuteMax);
        }
    }

    private int Count()
    {
        var minute = time.GetUtcNow().ToUnixTimeSeconds() / 60;
        lock (_lock)
        {
            _count = minute == _minute ? _count + 1 : 1;
            _minute = minute;
            return _count;
        }
    }
}
