using Waverless.Binary;

namespace Waverless.Diagnostics.Runs;

/// <summary>
/// Merges the invocation statistics of several periods, functions or nodes. Merging does not reduce
/// the accuracy of percentiles. Not thread-safe.
/// </summary>
internal sealed class RunSum
{
    private readonly long[] _buckets = new long[LogBuckets.Count];

    public long Invocations { get; private set; }

    public long Failures { get; private set; }

    public long ColdStarts { get; private set; }

    /// <summary>Whether the durations of the invocations are known.</summary>
    public bool HasTimes { get; private set; }

    /// <summary>Adds a number of invocations to one bucket of the duration histogram.</summary>
    public void AddTimes(int bucket, long count)
    {
        _buckets[bucket] += count;
        Invocations += count;
        HasTimes |= count > 0;
    }

    /// <summary>
    /// Adds failures and cold starts to the sum. The number of invocations does not change.
    /// </summary>
    public void AddOutcomes(long failures, long coldStarts)
    {
        Failures += failures;
        ColdStarts += coldStarts;
    }

    /// <summary>Adds invocation counts to the sum. Malformed histogram data is ignored.</summary>
    public void Add(in RunCounts counts)
    {
        Invocations += counts.Invocations;
        AddOutcomes(counts.Failures, counts.ColdStarts);
        var rest = counts.Times.Span;
        var bucket = 0UL;
        while (Leb128.TryRead(ref rest, out var skipped) && Leb128.TryRead(ref rest, out var count))
        {
            bucket += skipped;
            if (bucket >= LogBuckets.Count)
            {
                return;
            }

            _buckets[bucket] += (long)count;
            HasTimes = true;
        }
    }

    /// <summary>Returns a quantile of the durations in milliseconds.</summary>
    public double QuantileMs(double share)
    {
        const double MsPerMicro = 1e-3;
        var rank = share * _buckets.Sum();
        var seen = 0L;
        var last = 0;
        for (var i = 0; i < _buckets.Length; i++)
        {
            if (_buckets[i] > 0)
            {
                last = i;
                seen += _buckets[i];
                if (seen >= rank)
                {
                    break;
                }
            }
        }

        return LogBuckets.Middle(last) * MsPerMicro;
    }

    public RunCounts ToCounts() => new(Invocations, Failures, ColdStarts, EncodeTimes());

    /// <summary>
    /// Encodes the histogram. Each non-empty bucket is written as two LEB128 numbers: the distance
    /// from the previous non-empty bucket, and the count.
    /// </summary>
    private byte[] EncodeTimes()
    {
        Span<byte> room = stackalloc byte[LogBuckets.Count * (1 + Leb128.BytesMax)];
        var (length, last) = (0, 0);
        for (var i = 0; i < _buckets.Length; i++)
        {
            if (_buckets[i] > 0)
            {
                length += Leb128.Write(room[length..], (ulong)(i - last));
                length += Leb128.Write(room[length..], (ulong)_buckets[i]);
                last = i;
            }
        }

        return room[..length].ToArray();
    }
}
