using Waverless.Apps;

namespace Waverless.Diagnostics.Runs;

/// <summary>
/// Statistics of a function's invocations on this node since the node started. Any thread can use
/// <see cref="Tally"/>. All other members must be used by one thread at a time.
/// </summary>
internal sealed class FunctionRuns(FunctionAddress function)
{
    private readonly Queue<RunStep> _recent = new();
    private long _invocations;
    private long _failures;
    private long _coldStarts;

    public FunctionAddress Function => function;

    /// <summary>Counters for ended invocations.</summary>
    public RunTally Tally { get; } = new();

    /// <summary>
    /// Time series of the last day. Null if the function is not among the busiest.
    /// </summary>
    public RunTimeSeries? TimeSeries { get; private set; }

    /// <summary>Weighted number of invocations. Older invocations have a lower weight.</summary>
    public double ActivityScore { get; private set; }

    /// <summary>Whether the node has removed these statistics. Later counts are lost.</summary>
    public bool IsEvicted { get; set; }

    /// <summary>
    /// Start of the last time step in which an invocation ended, in Unix seconds.
    /// </summary>
    public long LastSeen { get; set; }

    /// <summary>Ends a time step. Returns false if no invocation ended in it.</summary>
    public bool EndStep(long start, out RunCounts counts)
    {
        const double Fading = 0.98;
        var sum = new RunSum();
        Tally.AddTo(sum, take: true);
        counts = default;
        ActivityScore = (ActivityScore * Fading) + sum.Invocations;
        while (_recent.TryPeek(out var old) && old.Start <= start - RunLimits.WindowSeconds)
        {
            _recent.Dequeue();
        }

        if (sum.Invocations == 0)
        {
            return false;
        }

        counts = sum.ToCounts();
        LastSeen = start;
        _invocations += counts.Invocations;
        _failures += counts.Failures;
        _coldStarts += counts.ColdStarts;
        var step = new RunStep(start, counts);
        _recent.Enqueue(step);
        TimeSeries?.Add(step);
        return true;
    }

    /// <summary>Starts to record a time series for this function, or discards the time series.</summary>
    public void SetTimeSeries(bool isFollowed)
    {
        TimeSeries = isFollowed ? new RunTimeSeries() : null;
        foreach (var step in _recent)
        {
            TimeSeries?.Add(step);
        }
    }

    /// <summary>
    /// Adds the invocations that have ended since the given time to <paramref name="sum"/>, including
    /// those of the current time step.
    /// </summary>
    public void AddTo(RunSum sum, long since)
    {
        Tally.AddTo(sum, take: false);
        foreach (var step in _recent)
        {
            if (step.Start >= since)
            {
                sum.Add(step.Counts);
            }
        }
    }

    /// <summary>Returns the totals since the node started, without durations.</summary>
    public RunCounts Total()
    {
        var running = new RunSum();
        Tally.AddTo(running, take: false);
        return new RunCounts(
            _invocations + running.Invocations,
            _failures + running.Failures,
            _coldStarts + running.ColdStarts,
            default
        );
    }
}
