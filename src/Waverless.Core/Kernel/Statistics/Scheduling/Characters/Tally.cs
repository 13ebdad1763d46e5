using Waverless.Binary;

namespace Waverless.Scheduling.Characters;

/// <summary>
/// Buffers the measurements of invocations as bucket counts, until the counts are added to a
/// histogram and sent to other nodes. Recording is one increment without a lock. If two threads
/// record at once, a measurement can be lost, which has no noticeable effect.
/// </summary>
internal sealed class Tally
{
    // The counters in _recorded only increase and may overflow. _taken holds the counts that were already
    // added to the histogram.
    private readonly uint[] _recorded = new uint[LogBuckets.Count];
    private readonly uint[] _taken = new uint[LogBuckets.Count];
    private readonly uint[] _unsent = new uint[LogBuckets.Count];

    /// <summary>Whether there are values that were not sent to other nodes yet.</summary>
    public bool HasUnsent { get; private set; }

    public void Record(long value) => _recorded[LogBuckets.Of(value)]++;

    /// <summary>Updates a histogram with the values that were recorded since the last call.</summary>
    /// <returns>The number of values.</returns>
    public uint TakeInto(Histogram into)
    {
        var sum = 0u;
        for (var i = 0; i < _recorded.Length; i++)
        {
            var now = Volatile.Read(ref _recorded[i]);
            var count = now - _taken[i];
            if (count == 0)
            {
                continue;
            }

            _taken[i] = now;
            _unsent[i] += count;
            sum += count;
            into.Add(i, count);
        }

        HasUnsent |= sum > 0;
        return sum;
    }

    /// <summary>
    /// Encodes the values that have not been sent to other nodes yet. Returns false and changes
    /// nothing if the values do not fit in the writer's buffer.
    /// </summary>
    public bool TryWriteUnsent(ref ByteWriter writer)
    {
        var start = writer.Position;
        var (count, last) = (0, 0);
        foreach (var untold in _unsent)
        {
            count += untold > 0 ? 1 : 0;
        }

        var fits = writer.TryWriteByte((byte)count);
        for (var i = 0; i < _unsent.Length && fits; i++)
        {
            if (_unsent[i] > 0)
            {
                fits =
                    writer.TryWriteByte((byte)(i - last))
                    && writer.TryWriteNumber(Math.Min(_unsent[i], StatisticsLimits.CountMax));
                last = i;
            }
        }

        if (!fits)
        {
            writer.Position = start;
            return false;
        }

        Array.Clear(_unsent);
        HasUnsent = false;
        return true;
    }
}
