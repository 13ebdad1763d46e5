using Microsoft.Extensions.Logging;

namespace Waverless.Nodes;

/// <summary>
/// Creates the loggers of a node. Background work that is still running when the node closes its
/// connections and its store fails, and is repeated after the next start. These failures need no action,
/// so they are logged at the level Debug. Thread-safe.
/// </summary>
internal sealed class ClosingLoggers(ILoggerFactory inner) : ILoggerFactory
{
    /// <summary>Prefix of the categories of functions, whose entries always keep their level.</summary>
    private const string Functions = "Waverless.Functions.";

    private volatile bool _isClosing;

    /// <summary>Lowers the level of all later warnings and errors.</summary>
    public void BeginClosing() => _isClosing = true;

    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith(Functions, StringComparison.Ordinal)
            ? inner.CreateLogger(categoryName)
            : new Logger(this, inner.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <summary>Does nothing: the inner factory is disposed by its creator.</summary>
    public void Dispose() { }

    private LogLevel Lower(LogLevel level) =>
        _isClosing && level is LogLevel.Warning or LogLevel.Error ? LogLevel.Debug : level;

    private sealed class Logger(ClosingLoggers loggers, ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(loggers.Lower(logLevel));

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            var level = loggers.Lower(logLevel);
            inner.Log(level, eventId, state, exception, formatter);
        }
    }
}
