using Waverless.Binary;

namespace Waverless.Diagnostics.Runs;

/// <summary>
/// Counts the ended invocations of a function exactly. A successful invocation costs a single
/// atomic addition. Any thread can count, but only one thread at a time can read.
/// </summary>
internal sealed class RunTally
{
    // The counters are never reset and may wrap around. Each counter has a "taken" field that holds
    // its baseline. AddTo reports the increase over the baseline, and updates the baseline if take is
    // true.
    private readonly uint[] _times = new uint[LogBuckets.Count];
    private readonly uint[] _taken = new uint[LogBuckets.Count];
    private uint _failures;
    private uint _failuresTaken;
    private uint _coldStarts;
    private uint _coldStartsTaken;

    public void Record(long micros, bool hasFailed, bool wasCold)
    {
        Interlocked.Increment(ref _times[LogBuckets.Of(micros)]);
        if (hasFailed)
        {
            Interlocked.Increment(ref _failures);
        }

        if (wasCold)
        {
            Interlocked.Increment(ref _coldStarts);
        }
    }

    /// <summary>
    /// Adds invocation counts to <paramref name="sum"/>. Includes only the invocations that have
    /// ended since the last call in which <paramref name="take"/> was true.
    /// </summary>
    public void AddTo(RunSum sum, bool take)
    {
        for (var i = 0; i < _times.Length; i++)
        {
            var now = Volatile.Read(ref _times[i]);
            if (now != _taken[i])
            {
                sum.AddTimes(i, now - _taken[i]);
                _taken[i] = take ? now : _taken[i];
            }
        }

        var (failures, coldStarts) = (Volatile.Read(ref _failures), Volatile.Read(ref _coldStarts));
        sum.AddOutcomes(failures - _failuresTaken, coldStarts - _coldStartsTaken);
        if (take)
        {
            (_failuresTaken, _coldStartsTaken) = (failures, coldStarts);
        }
    }
}
