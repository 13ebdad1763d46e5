using Waverless.Cluster.Views;
using Waverless.Diagnostics.Runs;
using Waverless.Hosting.Api;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>overview/series</c>: statistics over the last minutes or hours, of all functions or of a
/// selection.
/// </summary>
internal sealed class SeriesView(Node node, TimeProvider time)
    : MergedView<SeriesReport, SeriesInfo>("overview/series")
{
    private const int MinutesMax = RunLimits.LongStepRetentionSeconds / 60;

    private const int MinutesDefault = 15;

    protected override ValueTask<ViewResult<SeriesReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        if (!query.TryGetNumber("minutes", 1, MinutesMax, MinutesDefault, out var minutes))
        {
            return new(
                ViewResponse.Error(
                    ViewResponse.BadRequest,
                    $"'minutes' is '{query["minutes"]}'; expected 1 to {MinutesMax}."
                )
            );
        }

        var (start, length) = Span(minutes, time.GetUtcNow());
        var isLong = length == RunLimits.LongStepSeconds;
        var steps = node.Runs.GetTimeSeries(start, isLong, ListFilters.FunctionsOf(query));
        return new(new SeriesReport([.. steps.Select(Describe)]));
    }

    protected override SeriesInfo Merge(Reports<SeriesReport> reports, ViewQuery query)
    {
        query.TryGetNumber("minutes", 1, long.MaxValue, MinutesDefault, out var minutes);
        var now = time.GetUtcNow();
        var (start, length) = Span(minutes, now);
        var reported = reports.SelectMany(report => report.Points).ToLookup(point => point.Start);
        var points = new List<PointInfo>();

        // Omit the current interval. It is incomplete, so a chart would show a false drop.
        for (var at = start; at + length <= now.ToUnixTimeSeconds(); at += length)
        {
            points.Add(Merge(DateTimeOffset.FromUnixTimeSeconds(at), [.. reported[at]]));
        }

        return new(length, DateTimeOffset.FromUnixTimeSeconds(start), [.. points]);
    }

    private static PointInfo Merge(DateTimeOffset start, PointReport[] same)
    {
        var point = same.Average(one => one.Cpu) is { } cpu
            ? new PointInfo(
                start,
                Math.Round(cpu, 4),
                same.Sum(one => one.MemoryBytes),
                same.Sum(one => one.Backlog)
            )
            : new PointInfo(start, null, null, null);
        return point.WithSum(same);
    }

    private static PointReport Describe(RunStep step)
    {
        var point = step.Process is { MemoryBytes: > 0 } used
            ? new PointReport(step.Start, Math.Round(used.Cpu, 4), used.MemoryBytes, used.Backlog)
            : new PointReport(step.Start, null, null, null);
        return point.WithCounts(step.Counts);
    }

    /// <summary>Returns the start (Unix seconds) and the step length (seconds) of a series.</summary>
    private static (long Start, int Length) Span(long minutes, DateTimeOffset now)
    {
        var length =
            minutes * 60 <= RunLimits.StepRetentionSeconds
                ? RunLimits.StepSeconds
                : RunLimits.LongStepSeconds;
        var start = now.ToUnixTimeSeconds() - (minutes * 60);
        return (start - (start % length), length);
    }
}
