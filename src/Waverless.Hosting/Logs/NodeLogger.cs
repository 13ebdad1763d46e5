using Microsoft.Extensions.Logging;

namespace Waverless.Hosting.Logs;

/// <summary>
/// Writes log entries to the host's logger. Also writes them directly to each
/// <see cref="ILogTarget"/> that the host's logger does not reach.
/// </summary>
internal sealed class NodeLogger(NodeLoggers loggers, string category, ILogger host) : ILogger
{
    private ILogger[] _own = [];

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => host.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) =>
        host.IsEnabled(logLevel)
        || Array.Exists(OwnFor(loggers.Targets), own => own.IsEnabled(logLevel));

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        var targets = loggers.Targets;
        var own = OwnFor(targets);
        Span<long> before = stackalloc long[targets.Count];
        for (var i = 0; i < before.Length; i++)
        {
            before[i] = targets[i].Target.LinesOfThread;
        }

        host.Log(logLevel, eventId, state, exception, formatter);
        for (var i = 0; i < before.Length; i++)
        {
            if (targets[i].Target.LinesOfThread == before[i])
            {
                own[i].Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }

    /// <summary>
    /// Returns one logger per target. Recreates the loggers if targets have been added.
    /// </summary>
    private ILogger[] OwnFor(IReadOnlyList<(ILogTarget Target, ILoggerFactory Loggers)> targets)
    {
        if (_own.Length != targets.Count)
        {
            _own = [.. targets.Select(target => target.Loggers.CreateLogger(category))];
        }

        return _own;
    }
}
