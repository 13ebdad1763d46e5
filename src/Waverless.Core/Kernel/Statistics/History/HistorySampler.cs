namespace Waverless.History;

/// <summary>Selects which successful invocations of a function are stored in the history.</summary>
/// <remarks>
/// The first invocations in each second are stored, and the rest are sampled. A limited number of
/// invocations above the 99th percentile of run time are also stored. The counters are not
/// synchronized, because small errors do not matter.
/// </remarks>
/// <param name="ticksPerSecond">Frequency of the clock that measures run times.</param>
internal sealed class HistorySampler(long ticksPerSecond)
{
    // These factors adjust the estimate of the 99th percentile after each run. A run that is slower
    // than the estimate raises the estimate. Any other run lowers it. One increase cancels about 99
    // decreases, so the estimate settles where 1 run in 100 is slower.
    private const double DecayFactor = 0.999;
    private const double GrowthFactor = 1.104;

    private long _secondEnds = long.MinValue;
    private int _kept;
    private int _slow;
    private int _skipped;
    private double _p99Ticks;
    private long _observedUntil = long.MinValue;
    private int _observed;
    private bool _mayLog;

    /// <summary>Estimated 99th percentile of the run time, in ticks.</summary>
    public double P99Ticks => _p99Ticks;

    /// <summary>Records that the function has logged, or has used services that can log.</summary>
    public void ExpectLogs()
    {
        // Avoids a write, which would take the cache line from other processors.
        if (!_mayLog)
        {
            _mayLog = true;
        }
    }

    /// <summary>
    /// Returns whether to collect the lines that an invocation writes to loggers. This allocates an
    /// execution context, so a function that is not known to log is only sampled.
    /// </summary>
    /// <param name="now">Start time in ticks.</param>
    public bool ShouldObserveLogs(long now)
    {
        if (_mayLog)
        {
            return true;
        }

        if (now >= _observedUntil)
        {
            (_observedUntil, _observed) = (now + ticksPerSecond, 0);
        }

        if (_observed >= HistoryLimits.ObservedPerSecond)
        {
            return false;
        }

        _observed++;
        return true;
    }

    /// <summary>
    /// Counts a successful invocation. Returns whether to store it in the history.
    /// </summary>
    /// <param name="now">End time in ticks.</param>
    /// <param name="ticks">Run time in ticks.</param>
    public bool ShouldKeep(long now, long ticks)
    {
        var isSlow = ticks > _p99Ticks;
        _p99Ticks = isSlow ? (_p99Ticks * GrowthFactor) + 1 : _p99Ticks * DecayFactor;
        if (now >= _secondEnds)
        {
            _secondEnds = now + ticksPerSecond;
            (_kept, _slow) = (0, 0);
        }

        if (_kept < HistoryLimits.SuccessesPerSecond)
        {
            _kept++;
            return true;
        }

        if (++_skipped >= HistoryLimits.SampledOneOf)
        {
            _skipped = 0;
            return true;
        }

        if (!isSlow || _slow >= HistoryLimits.SlowPerSecond)
        {
            return false;
        }

        _slow++;
        return true;
    }
}
