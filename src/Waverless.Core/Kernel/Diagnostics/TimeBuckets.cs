using System.Diagnostics.Metrics;

namespace Waverless.Diagnostics;

/// <summary>Default bucket boundaries for histograms of durations in seconds.</summary>
internal static class TimeBuckets
{
    /// <summary>
    /// Boundaries for operations that can take only microseconds, such as function calls and
    /// key-value operations.
    /// </summary>
    public static readonly InstrumentAdvice<double> FromMicroseconds = new()
    {
        HistogramBucketBoundaries =
        [
            0.000_01,
            0.000_05,
            0.000_1,
            0.000_25,
            0.000_5,
            0.001,
            0.002_5,
            0.005,
            0.01,
            0.025,
            0.05,
            0.1,
            0.25,
            0.5,
            1,
            2.5,
            5,
            10,
            30,
            60,
        ],
    };

    /// <summary>Boundaries for durations of at least a millisecond.</summary>
    public static readonly InstrumentAdvice<double> FromMilliseconds = new()
    {
        HistogramBucketBoundaries =
        [
            0.001,
            0.002_5,
            0.005,
            0.01,
            0.025,
            0.05,
            0.1,
            0.25,
            0.5,
            1,
            2.5,
            5,
            10,
            30,
            60,
            600,
        ],
    };
}
