namespace Waverless.Kv;

/// <summary>Number of timers, delayed messages and idempotency keys in a partition.</summary>
/// <param name="Timers">Number of timers, including those that a manifest declares.</param>
/// <param name="Messages">Number of delayed messages that are still stored.</param>
/// <param name="Keys">Number of stored idempotency keys.</param>
internal readonly record struct DeferredCounts(long Timers, long Messages, long Keys = 0)
{
    public static DeferredCounts operator +(in DeferredCounts one, in DeferredCounts other) =>
        new(one.Timers + other.Timers, one.Messages + other.Messages, one.Keys + other.Keys);
}
