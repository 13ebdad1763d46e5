using Waverless.Experiments.Load;

namespace Waverless.Experiments.Results;

/// <summary>Converts the results of a load test to an entry of a result file.</summary>
internal static class RunSummary
{
    public static BenchRun Of(
        string name,
        IReadOnlyDictionary<string, string> labels,
        LoadOutcome outcome
    )
    {
        var (settings, recorded) = (outcome.Settings, outcome.Recorded);
        var latency = LatencySummary.Of(recorded.Latencies);
        var responses = recorded.Latencies.TotalCount;
        var cost = RunCost.Of(outcome.Usage, responses);
        return new BenchRun
        {
            Name = name,
            Labels = labels,
            Time = outcome.Started,
            Loop = settings.PerSecond is null ? BenchRun.ClosedLoop : BenchRun.OpenLoop,
            DurationMs = settings.Duration.TotalMilliseconds,
            RatePerSecond = settings.PerSecond,
            AchievedPerSecond = Math.Round(responses / settings.Duration.TotalSeconds, 3),
            Requests = recorded.Calls,
            Errors = recorded.Calls - responses,
            Failures = recorded.Failures.Count == 0 ? null : recorded.Failures,
            Latency = latency,
            Histogram = HistogramBucket.Of(recorded.Latencies),
            Series =
            [
                .. recorded.Points.Select(
                    (point, index) => SeriesPoint.Of(point, index * recorded.PointSeconds * 1_000.0)
                ),
            ],
            Cost = cost,
            CostPerformance = latency is null ? null : cost?.PerformanceAt(latency.MeanMs),
        };
    }
}
