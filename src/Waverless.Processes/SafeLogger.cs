using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Processes;

/// <summary>
/// Logger that ignores errors of the underlying logger, such as a full disk. An exception would end
/// the loop that reads and logs the output of a process, and the process would then block.
/// </summary>
/// <param name="inner">Logger to write to.</param>
internal sealed class SafeLogger(ILogger inner) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    [SuppressMessage("Design", "CA1031", Justification = "A logger may throw any exception.")]
    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        try
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
        }
        catch (Exception)
        {
            // The error cannot be logged, because the logger itself has failed.
        }
    }
}
