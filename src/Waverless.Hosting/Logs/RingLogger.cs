using Microsoft.Extensions.Logging;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting.Logs;

/// <summary>
/// Writes log entries to the <see cref="LogRing"/>. Categories outside Waverless are enabled only from level
/// Warning, so that per-request logging has no cost. While a function runs, their entries of all levels
/// also go to the history of its invocation.
/// </summary>
internal sealed class RingLogger(LogRing ring, string category) : ILogger
{
    private const string CategoryPrefix = "Waverless";
    private const string Invocation = "Invocation";
    private const string Message = "Message";

    private readonly LogLevel _minLevel = category.StartsWith(
        CategoryPrefix,
        StringComparison.Ordinal
    )
        ? LogLevel.Debug
        : LogLevel.Warning;

    private readonly bool _isPlatform = category.StartsWith(
        CategoryPrefix + ".",
        StringComparison.Ordinal
    );

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) =>
        logLevel != LogLevel.None
        && (logLevel >= _minLevel || (!_isPlatform && LoggerCapture.IsActive));

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        ring.CountEntry();
        if (!IsEnabled(logLevel))
        {
            return;
        }

        if (!_isPlatform)
        {
            LoggerCapture.Add(category, logLevel, state, exception, formatter);
        }

        if (logLevel < _minLevel)
        {
            return;
        }

        ulong? invocation = null;
        string? text = null;
        if (category.StartsWith(LogFilter.Functions, StringComparison.Ordinal))
        {
            // Stores the function's message without the invocation number that the formatter
            // prepends.
            foreach (
                var (name, value) in state as IReadOnlyList<KeyValuePair<string, object?>> ?? []
            )
            {
                invocation = name == Invocation ? value as ulong? : invocation;
                text = name == Message ? value as string : text;
            }
        }

        text ??= formatter(state, exception);
        ring.Observer?.Invoke(category, (int)logLevel, eventId.Id, text, exception);
        ring.Add(logLevel, category, text, invocation, exception);
    }
}
