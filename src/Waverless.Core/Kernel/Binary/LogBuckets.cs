using System.Numerics;

namespace Waverless.Binary;

/// <summary>
/// Defines the logarithmic buckets of all histograms. Each power of two is divided into four equal
/// buckets, so the relative error is at most one eighth.
/// </summary>
/// <remarks>
/// Never change the buckets: nodes with different builds merge their counts. The design follows
/// HdrHistogram and DDSketch (Masson, Rim and Lee, VLDB 2019).
/// </remarks>
internal static class LogBuckets
{
    /// <summary>Number of buckets. The last one also contains all larger values.</summary>
    public const int Count = 125;

    /// <summary>Values above this limit (2^31 - 1) are counted in the last bucket.</summary>
    private const long ValueMax = (1L << 31) - 1;

    private static readonly float[] Middles = [.. Enumerable.Range(0, Count).Select(MiddleOf)];

    /// <summary>
    /// Returns the bucket of a value. Values of 0 or less are in the first bucket.
    /// </summary>
    public static int Of(long value)
    {
        if (value <= 0)
        {
            return 0;
        }

        value = Math.Min(value, ValueMax);
        var octave = BitOperations.Log2((ulong)value);
        return 1 + (octave * 4) + (int)(((value << 2) >> octave) & 3);
    }

    /// <summary>Returns the value that represents a bucket.</summary>
    public static float Middle(int bucket) => Middles[bucket];

    private static float MiddleOf(int bucket)
    {
        if (bucket == 0)
        {
            return 0;
        }

        var octave = (bucket - 1) / 4;
        var low = Math.ScaleB(1 + ((bucket - 1) % 4 / 4.0), octave);
        var values = Math.ScaleB(0.25, octave);

        // For values below 4, a bucket contains at most one integer.
        return values <= 1 ? (float)Math.Floor(low) : (float)(low + ((values - 1) / 2));
    }
}
