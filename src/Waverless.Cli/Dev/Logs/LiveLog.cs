using Waverless.Cli.Terminals;

namespace Waverless.Cli.Dev.Logs;

/// <summary>
/// Prints the log entries of all nodes a few times per second. Prints failures first and merges
/// identical entries, so that heavy traffic neither hides failures nor slows down the nodes.
/// </summary>
internal sealed class LiveLog : ILogSink, IAsyncDisposable
{
    /// <summary>Maximum number of lines per update. Further lines are only counted.</summary>
    public const int LinesMax = 100;

    private static readonly TimeSpan FlushInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Maximum time that a log line is held back. If a failure message includes the line during this
    /// time, the line is not printed a second time.
    /// </summary>
    private static readonly TimeSpan MaxHoldDuration = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly CommandOutput _output;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Dictionary<LogLineKey, LogLine> _lines = [];
    private long _omitted;
    private readonly HashSet<string> _held = new(StringComparer.Ordinal);
    private bool _isDisposed;

    public LiveLog(CommandOutput output, TimeProvider time)
    {
        (_output, _time) = (output, time);
        _timer = time.CreateTimer(_ => Flush(isLast: false), null, FlushInterval, FlushInterval);
    }

    public void Add(LogEntry entry)
    {
        var key = new LogLineKey(entry.Kind, entry.Node, entry.Source, entry.Text);
        lock (_gate)
        {
            if (_isDisposed)
            {
                return;
            }

            if (entry.Kind == LogKind.Failure)
            {
                RemoveQuoted(entry);
            }

            if (_lines.TryGetValue(key, out var line))
            {
                line.AddRepeat(entry.Ms);
            }
            else if (_lines.Count < (entry.Kind == LogKind.Failure ? 2 * LinesMax : LinesMax))
            {
                _lines.Add(key, new LogLine(entry));
            }
            else
            {
                _omitted++;
            }
        }
    }

    /// <summary>Prints all entries that have not been printed yet.</summary>
    public void Flush() => Flush(isLast: true);

    /// <summary>
    /// Holds back an app's log entries until the returned object is disposed. No entry waits longer
    /// than <see cref="MaxHoldDuration"/>. Failures are never held back, so the error of a failed
    /// reload appears before the app's held output.
    /// </summary>
    public IDisposable Hold(string app)
    {
        lock (_gate)
        {
            _held.Add(app);
        }

        return new HoldScope(this, app);
    }

    /// <summary>Prints the remaining entries and ignores all later ones.</summary>
    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        Flush();
        lock (_gate)
        {
            _isDisposed = true;
        }
    }

    private void Flush(bool isLast)
    {
        var until = _time.GetUtcNow() - MaxHoldDuration;
        lock (_gate)
        {
            var lines = _lines
                .Where(line =>
                    isLast
                    || line.Key.Kind == LogKind.Failure
                    || !_held.Contains(line.Key.Source)
                    || line.Value.First.Time <= until
                )
                .OrderBy(line => line.Key.Kind)
                .ThenBy(line => line.Value.First.Time)
                .ToList();
            foreach (var (index, (key, line)) in lines.Index())
            {
                _lines.Remove(key);
                if (index < LinesMax)
                {
                    line.Print(_output);
                }
            }

            _omitted += Math.Max(0, lines.Count - LinesMax);
            if (_omitted > 0 && lines.Count > 0)
            {
                _output.Note($"... and {_omitted} more.");
                _omitted = 0;
            }
        }
    }

    /// <summary>
    /// Removes pending log lines that are quoted in the given failure message.
    /// </summary>
    private void RemoveQuoted(LogEntry failure)
    {
        var quoted = failure.Text.Split('\n').Skip(1).Select(line => line.Trim()).ToHashSet();
        if (quoted.Count > 0)
        {
            var lines = _lines.Keys.Where(line =>
                line.Source == failure.Source && quoted.Contains(line.Text.Trim())
            );
            lines.ToList().ForEach(line => _lines.Remove(line));
        }
    }

    private sealed class HoldScope(LiveLog log, string app) : IDisposable
    {
        public void Dispose()
        {
            lock (log._gate)
            {
                log._held.Remove(app);
            }
        }
    }
}
