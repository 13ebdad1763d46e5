using HdrHistogram;
using Waverless.Experiments.Load;

namespace Waverless.Experiments.Results;

/// <summary>A histogram bucket. It begins where the previous bucket ends.</summary>
/// <param name="ToMs">Upper bound of the latencies.</param>
/// <param name="Count">Number of calls.</param>
internal sealed record HistogramBucket(double ToMs, long Count)
{
    private const double FirstMs = 0.001;

    /// <summary>
    /// Number of buckets per doubling of the latency. Each bound is 12 % above the previous one.
    /// </summary>
    private const double BucketsPerDoubling = 6;

    /// <summary>Ratio of a bucket's upper bound to its lower bound.</summary>
    public static double Growth { get; } = Math.Pow(2, 1 / BucketsPerDoubling);

    /// <summary>Returns the buckets that contain calls.</summary>
    public static IReadOnlyList<HistogramBucket> Of(HistogramBase latencies) =>
        [
            .. latencies
                .RecordedValues()
                .GroupBy(
                    value => IndexOf(value.ValueIteratedTo / LatencyRecorder.UnitsPerMs),
                    value => value.CountAddedInThisIterationStep
                )
                .Select(bucket => new HistogramBucket(BoundOf(bucket.Key), bucket.Sum())),
        ];

    private static int IndexOf(double ms) =>
        Math.Max(0, (int)Math.Ceiling(Math.Log2(ms / FirstMs) * BucketsPerDoubling));

    private static double BoundOf(int index) =>
        Math.Round(FirstMs * Math.Pow(2, index / BucketsPerDoubling), 6);
}
