using Microsoft.Extensions.Logging;

namespace Waverless.Cli.Dev.Logs;

/// <summary>A logger for one component of a node or for one function.</summary>
internal sealed class EntryLogger(ILogSink sink, TimeProvider time, string category) : ILogger
{
    /// <summary>
    /// Prefix of a function's log category. The full category is this prefix, a dot and the
    /// function's address.
    /// </summary>
    public const string Functions = "Waverless.Functions";

    private readonly string _source = category.StartsWith(Functions + ".", StringComparison.Ordinal)
        ? category[(Functions.Length + 1)..]
        : category;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        var kind = logLevel switch
        {
            >= LogLevel.Error => LogKind.Failure,
            LogLevel.Warning => LogKind.Warning,
            _ => LogKind.Information,
        };
        var text = formatter(state, exception);
        sink.Add(
            new LogEntry(
                time.GetUtcNow(),
                kind,
                _source,
                exception is null ? text : $"{text} {exception.GetType().Name}: {exception.Message}"
            )
        );
    }
}
