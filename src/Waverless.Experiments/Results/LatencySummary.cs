using HdrHistogram;
using Waverless.Experiments.Load;

namespace Waverless.Experiments.Results;

/// <summary>Latencies of successful calls, in milliseconds.</summary>
internal sealed record LatencySummary
{
    public required double MinMs { get; init; }

    public required double MeanMs { get; init; }

    public required double P50Ms { get; init; }

    public required double P75Ms { get; init; }

    public required double P90Ms { get; init; }

    public required double P95Ms { get; init; }

    public required double P99Ms { get; init; }

    public required double P999Ms { get; init; }

    public required double P9999Ms { get; init; }

    public required double MaxMs { get; init; }

    public static LatencySummary? Of(HistogramBase latencies) =>
        latencies.TotalCount == 0
            ? null
            : new LatencySummary
            {
                MinMs = Ms(latencies.LowestEquivalentValue(latencies.GetValueAtPercentile(0))),
                MeanMs = Ms(latencies.GetMean()),
                P50Ms = At(latencies, 50),
                P75Ms = At(latencies, 75),
                P90Ms = At(latencies, 90),
                P95Ms = At(latencies, 95),
                P99Ms = At(latencies, 99),
                P999Ms = At(latencies, 99.9),
                P9999Ms = At(latencies, 99.99),
                MaxMs = Ms(latencies.GetMaxValue()),
            };

    /// <summary>Returns a percentile in milliseconds.</summary>
    public static double At(HistogramBase latencies, double percentile) =>
        Ms(latencies.GetValueAtPercentile(percentile));

    private static double Ms(double units) => Math.Round(units / LatencyRecorder.UnitsPerMs, 4);
}
