using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Samples;

/// <summary>
/// Fails a sample's <c>--check</c> if a node logs an unexpected warning or error. Of other libraries,
/// only errors count. An application does not need this class. Thread-safe.
/// </summary>
/// <param name="expected">Event ids of the entries that the check provokes.</param>
internal sealed partial class LogCheck(params int[] expected) : ILoggerProvider
{
    private readonly ConcurrentDictionary<int, string> _unexpected = new();

    /// <summary>Checks the log of a host in this process, regardless of its minimum level.</summary>
    public void Watch(ILoggingBuilder logging) =>
        logging.AddProvider(this).AddFilter<LogCheck>(null, LogLevel.Warning);

    /// <summary>Returns a function that checks the console output of one process, line by line.</summary>
    public Action<string> WatchConsole()
    {
        // An entry has a header line, and its message begins in the next line.
        var header = Match.Empty;
        return line =>
        {
            if (header.Success)
            {
                Add(
                    header.Groups["category"].Value,
                    header.Groups["level"].Value == "warn" ? LogLevel.Warning : LogLevel.Error,
                    int.Parse(header.Groups["id"].Value, CultureInfo.InvariantCulture),
                    line.Trim()
                );
            }

            header = Header().Match(line);
        };
    }

    /// <summary>Prints the first unexpected entry of each event id. Returns true if there is none.</summary>
    public bool Verify()
    {
        foreach (var entry in _unexpected.Values)
        {
            Console.WriteLine($"FAILED: unexpected log entry {entry}");
        }

        return _unexpected.IsEmpty;
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void Dispose() { }

    [GeneratedRegex(@"^(?<level>warn|fail|crit): (?<category>\S+)\[(?<id>\d+)\]")]
    private static partial Regex Header();

    private void Add(string category, LogLevel level, int id, string text)
    {
        var isOwn = category.StartsWith("Waverless", StringComparison.Ordinal);
        if (level >= (isOwn ? LogLevel.Warning : LogLevel.Error) && !expected.Contains(id))
        {
            _unexpected.TryAdd(id, $"{category}[{id}]: {text}");
        }
    }

    private sealed class Logger(LogCheck check, string category) : ILogger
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
        ) =>
            check.Add(category, logLevel, eventId.Id, $"{formatter(state, exception)} {exception}");
    }
}
