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
    // The estimated 99th percentile of the run time is multiplied by Up after a slower run, and by
    // Down after any other run. Up * Down^99 is about 1, so the estimate is stable when 1 run in 100
    // is slower than the estimate.
    private const double Down = 0.999;
    private const double Up = 1.104;

    private long _secondEnds = long.MinValue;
    private int _kept;
    private int _slow;
    private int _passed;
    private double _usualMost;

    /// <summary>Estimated 99th percentile of the run time, in ticks.</summary>
    public double UsualMost => _usualMost;

    /// <summary>
    /// Counts a successful invocation. Returns whether to store it in the history.
    /// </summary>
    /// <param name="now">End time in ticks.</param>
    /// <param name="ticks">Run time in ticks.</param>
    public bool Keeps(long now, long ticks)
    {
        var isSlow = ticks > _usualMost;
        _usualMost = isSlow ? (_usualMost * Up) + 1 : _usualMost * Down;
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

        if (++_passed >= HistoryLimits.SampledOneOf)
        {
            _passed = 0;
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
