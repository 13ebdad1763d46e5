namespace Waverless.Invocations;

/// <summary>
/// Tracks the run times of a function to decide on which threads it can run. Updates are not
/// synchronized, because a few lost counts do not matter.
/// </summary>
internal sealed class FunctionStatistics(TimeProvider time)
{
    /// <summary>Minimum number of runs before <see cref="IsQuick"/> can be true.</summary>
    public const int SamplesMin = 32;

    /// <summary>
    /// Number of runs after which all counts are halved, so that recent runs have more weight.
    /// </summary>
    public const int SamplesMax = 8_192;

    /// <summary>
    /// Number of runs that must not use the caller's thread after a run has blocked its thread.
    /// </summary>
    public const int BlockedPenalty = 10_000;

    /// <summary>Minimum duration of a long run, in milliseconds.</summary>
    public const int LongMs = 50;

    /// <summary>Minimum number of runs before <see cref="IsLong"/> can be true.</summary>
    public const int LongSamplesMin = 4;

    private readonly long _shortTicks = time.TimestampFrequency / 1_000;
    private readonly long _longTicks = time.TimestampFrequency * LongMs / 1_000;
    private int _runs;
    private int _slow;
    private int _long;
    private int _penalty;
    private int _computing;
    private int _conflicts;

    /// <summary>
    /// Whether more than 99% of the observed runs took less than 1 ms, including waits.
    /// </summary>
    public bool IsQuick => _runs >= SamplesMin && _slow * 100L < _runs;

    /// <summary>
    /// Whether <see cref="IsQuick"/> is true and the function has not blocked a caller's thread
    /// recently.
    /// </summary>
    public bool IsShort => _penalty == 0 && IsQuick;

    /// <summary>Whether most of the observed runs took 50 ms or more.</summary>
    public bool IsLong => _runs >= LongSamplesMin && _long * 2 > _runs;

    /// <summary>Number of guest runs that have used up a slice, and have not waited since.</summary>
    public int Computing => Volatile.Read(ref _computing);

    public void CountComputing(int change) => Interlocked.Add(ref _computing, change);

    /// <summary>Whether more than a quarter of the observed runs had a commit conflict.</summary>
    public bool IsContended => _conflicts * 4L > _runs;

    public void RecordConflict() => _conflicts++;

    public void RecordRun(long ticks)
    {
        if (_penalty > 0)
        {
            _penalty--;
        }

        if (ticks >= _shortTicks)
        {
            _slow++;
            if (ticks >= _longTicks)
            {
                _long++;
            }
        }

        if (++_runs >= SamplesMax)
        {
            _runs /= 2;
            _slow /= 2;
            _long /= 2;
            _conflicts /= 2;
        }
    }

    public void RecordBlocked() => _penalty = BlockedPenalty;
}
