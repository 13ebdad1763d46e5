using Microsoft.Extensions.Logging;
using Waverless.Concurrency;

namespace Waverless.Hosting.Extending;

/// <summary>Reports the faults of a runtime or scheduler to the log and to health. Thread-safe.</summary>
internal sealed partial class FaultReport(GuardParts parts, WorkKind kind, string name)
{
    /// <summary>Minimum time between two log entries, and from the last fault to the recovery.</summary>
    public static readonly TimeSpan QuietInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly string _subject = $"'{name}'";
    private long? _logged;
    private long _failed;
    private volatile bool _isFailing;

    public void Fail(string reason, Exception? failure = null)
    {
        lock (_lock)
        {
            (_failed, _isFailing) = (parts.Time.GetTimestamp(), true);
            parts.Health.Fail(kind, _subject, reason);
            if (_logged is { } logged && parts.Time.GetElapsedTime(logged) < QuietInterval)
            {
                return;
            }

            _logged = _failed;
        }

        LogFault(parts.Logger, failure, kind.Name, name, reason);
    }

    public void Succeed()
    {
        if (!_isFailing)
        {
            return;
        }

        lock (_lock)
        {
            if (parts.Time.GetElapsedTime(_failed) >= QuietInterval)
            {
                _isFailing = false;
                parts.Health.Clear(kind, _subject);
            }
        }
    }

    [LoggerMessage(4070, LogLevel.Warning, "The {Kind} '{Name}' failed: {Reason}")]
    private static partial void LogFault(
        ILogger logger,
        Exception? failure,
        string kind,
        string name,
        string reason
    );
}
