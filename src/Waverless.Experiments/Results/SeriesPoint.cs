using Waverless.Experiments.Load;

namespace Waverless.Experiments.Results;

/// <summary>Results of the calls that were due in one interval of a run.</summary>
/// <param name="AtMs">Start of the interval, relative to the start of the measurement.</param>
/// <param name="Requests">Number of calls.</param>
/// <param name="Errors">Number of failed calls.</param>
/// <param name="P50Ms">Median latency. Null if no call succeeded.</param>
/// <param name="P99Ms">99th percentile of the latency. Null if no call succeeded.</param>
internal sealed record SeriesPoint(
    double AtMs,
    long Requests,
    long Errors,
    double? P50Ms,
    double? P99Ms
)
{
    public static SeriesPoint Of(RecordedPoint point, double atMs)
    {
        var hasResponse = point.Latencies.TotalCount > 0;
        return new SeriesPoint(
            atMs,
            point.Calls,
            point.Errors,
            hasResponse ? LatencySummary.At(point.Latencies, 50) : null,
            hasResponse ? LatencySummary.At(point.Latencies, 99) : null
        );
    }
}
