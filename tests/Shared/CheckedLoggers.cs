using Microsoft.Extensions.Logging;

namespace Waverless.Shared;

/// <summary>
/// Loggers for a node that is built without a host. Their entries go to <see cref="NodeLog"/>.
/// </summary>
internal sealed class CheckedLoggers : ILoggerFactory
{
    private readonly LogScope _scope = NodeLog.Current;

    public ILogger CreateLogger(string categoryName) => new Logger(_scope, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() { }

    private sealed class Logger(LogScope scope, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => scope.Add(category, (int)logLevel, eventId.Id, formatter(state, exception), exception);
    }
}
