using Waverless.Binary;

namespace Waverless.Scheduling.Characters;

/// <summary>
/// Counts how often values occurred, in the buckets of <see cref="LogBuckets"/>. Older values have
/// less weight. Histograms can be merged by addition. Not thread-safe.
/// </summary>
internal sealed class Histogram
{
    private readonly float[] _counts = new float[LogBuckets.Count];

    /// <summary>Weighted number of values. Older values count less.</summary>
    public float Total { get; private set; }

    /// <summary>Mean value. 0 if there are no values.</summary>
    public float Mean
    {
        get
        {
            var sum = 0.0;
            for (var i = 0; i < _counts.Length; i++)
            {
                sum += _counts[i] * LogBuckets.Middle(i);
            }

            return Total > 0 ? (float)(sum / Total) : 0;
        }
    }

    public void Add(int bucket, float count)
    {
        _counts[bucket] += count;
        Total += count;
    }

    /// <summary>
    /// Returns an approximate quantile. For example, a share of 0.95 gives the 95th percentile.
    /// Returns 0 if there are no values.
    /// </summary>
    public float Quantile(double share)
    {
        var rank = share * Total;
        var seen = 0.0;
        var last = 0;
        for (var i = 0; i < _counts.Length; i++)
        {
            if (_counts[i] > 0)
            {
                last = i;
                seen += _counts[i];
                if (seen >= rank)
                {
                    break;
                }
            }
        }

        return LogBuckets.Middle(last);
    }

    /// <summary>Reduces the weight of all values, and removes very small counts.</summary>
    public void Decay(float factor)
    {
        const float Least = 1e-3f;
        Total = 0;
        for (var i = 0; i < _counts.Length; i++)
        {
            var faded = _counts[i] * factor;
            _counts[i] = faded < Least ? 0 : faded;
            Total += _counts[i];
        }
    }
}
