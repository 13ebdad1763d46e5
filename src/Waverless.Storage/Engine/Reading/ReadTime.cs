using Waverless.Kv;

namespace Waverless.Storage.Engine;

/// <summary>
/// Store time of a read. Values whose deadline is at or before this time count as absent. The clock
/// is read only for values that have a deadline.
/// </summary>
internal readonly struct ReadTime
{
    private readonly TimeProvider? _time;
    private readonly long _newestMs;

    private ReadTime(TimeProvider? time, long newestMs)
    {
        _time = time;
        _newestMs = newestMs;
    }

    /// <summary>
    /// Returns the store time for a read of a partition. This time is not earlier than the
    /// partition's newest commit, unless the clock was set back after that commit.
    /// </summary>
    public static ReadTime Of(EngineContext context, Partition partition) =>
        new(context.Time, partition.Progress.StoreTimeMs);

    /// <summary>
    /// Returns a copy that is fixed at the current time, so that several reads use the same time.
    /// </summary>
    public ReadTime Frozen() => new(null, NowMs);

    /// <summary>
    /// Returns whether a deadline has passed. A deadline of 0 means that there is none.
    /// </summary>
    public bool HasPassed(long deadlineMs) => deadlineMs != 0 && deadlineMs <= NowMs;

    private long NowMs =>
        _time is null
            ? _newestMs
            : StoreClock.Next(_newestMs, _time.GetUtcNow().ToUnixTimeMilliseconds());
}
