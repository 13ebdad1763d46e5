using HdrHistogram;

namespace Waverless.Experiments.Load;

/// <summary>
/// Records the results of the calls that were scheduled to start within a time window. Recording is
/// thread-safe. Read the results only after all calls have ended.
/// </summary>
internal sealed class LatencyRecorder
{
    /// <summary>Failure reason of calls that were due but not sent.</summary>
    public const string Dropped = "dropped";

    /// <summary>Number of histogram units per millisecond. One unit is 100 ns.</summary>
    public const double UnitsPerMs = TimeSpan.TicksPerMillisecond;

    private const long MaxLatency = TimeSpan.TicksPerHour;
    private const int PointsMax = 600;

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly LoadWindow _window;
    private readonly RecordedPoint[] _points;
    private readonly Dictionary<string, long> _failures = new(StringComparer.Ordinal);

    public LatencyRecorder(TimeProvider time, LoadWindow window)
    {
        (_time, _window) = (time, window);
        var seconds = Math.Max(1, (int)Math.Ceiling(window.Duration.TotalSeconds));
        PointSeconds = (seconds + PointsMax - 1) / PointsMax;
        _points = new RecordedPoint[(seconds + PointSeconds - 1) / PointSeconds];
        for (var point = 0; point < _points.Length; point++)
        {
            _points[point] = new RecordedPoint();
        }
    }

    /// <summary>Latencies of successful calls.</summary>
    public LongHistogram Latencies { get; } = new(1, MaxLatency, 3);

    /// <summary>Number of calls that were due during the measurement.</summary>
    public long Calls { get; private set; }

    /// <summary>Number of failed calls, by reason.</summary>
    public IReadOnlyDictionary<string, long> Failures => _failures;

    /// <summary>Number of seconds that each element of <see cref="Points"/> covers.</summary>
    public int PointSeconds { get; }

    /// <summary>Results as a time series. Calls are grouped by their due time.</summary>
    public IReadOnlyList<RecordedPoint> Points => _points;

    /// <summary>Records a call, unless it was due before or after the measurement.</summary>
    /// <param name="due">Timestamp at which the call should have been sent.</param>
    /// <param name="ended">Timestamp at which the call ended.</param>
    /// <param name="failure">Reason for the failure. Null if the call succeeded.</param>
    public void Record(long due, long ended, string? failure)
    {
        var at = _time.GetElapsedTime(_window.From, due);
        if (at < TimeSpan.Zero || at >= _window.Duration)
        {
            return;
        }

        var latency = Math.Clamp(_time.GetElapsedTime(due, ended).Ticks, 1, MaxLatency);
        var point = _points[(int)(at.TotalSeconds / PointSeconds)];
        lock (_gate)
        {
            Calls++;
            point.Calls++;
            if (failure is null)
            {
                Latencies.RecordValue(latency);
                point.Latencies.RecordValue(latency);
                return;
            }

            point.Errors++;
            _failures[failure] = _failures.GetValueOrDefault(failure) + 1;
        }
    }
}
