using Waverless.Experiments.Results;

namespace Waverless.Experiments.Reports;

/// <summary>Creates the plots for a result file.</summary>
internal static class RunPlots
{
    private const string Latency = "latency, ms";
    private const string Workload = "workload";

    /// <summary>
    /// Maximum number of runs that are plotted over time. The report's table contains all runs.
    /// </summary>
    private const int OverTimeMax = 8;

    /// <summary>Percentiles on the axis and their labels.</summary>
    private static readonly (double Share, string Text)[] Shares =
    [
        (0, "0"),
        (0.5, "50 %"),
        (0.9, "90 %"),
        (0.99, "99 %"),
        (0.999, "99.9 %"),
        (0.9999, "99.99 %"),
    ];

    public static IEnumerable<LinePlot> Of(IReadOnlyList<BenchRun> runs)
    {
        var answered = runs.Where(run => run.Latency is not null).ToList();
        if (answered.Count == 0)
        {
            yield break;
        }

        foreach (var workload in answered.GroupBy(run => run.Label(Workload)))
        {
            yield return Percentiles(workload.Key, [.. workload]);
        }

        var withRate = answered.Where(run => run.RatePerSecond is not null);
        foreach (var steps in withRate.GroupBy(run => run.Label(Workload)))
        {
            if (steps.DistinctBy(run => run.RatePerSecond).Count() > 1)
            {
                yield return Rates([.. steps]);
            }
        }

        foreach (var run in answered.Where(run => run.Series is { Count: > 1 }).Take(OverTimeMax))
        {
            yield return OverTime(run);
        }
    }

    private static LinePlot Percentiles(string workload, List<BenchRun> runs)
    {
        var lines = runs.Select(run => new PlotLine(run.Name, PointsOf(run.Latency!))).ToList();
        var ticks = Shares.Select(share => new PlotTick(PositionOf(share.Share), share.Text));
        var shares = new PlotAxis(
            "percentile of successful calls",
            0,
            PositionOf(Shares[^1].Share),
            IsLogarithmic: false,
            [.. ticks]
        );
        var times = PlotAxis.Logarithmic(Latency, AllY(lines));
        return new LinePlot($"Latency by percentile {workload}".TrimEnd(), shares, times, lines);
    }

    /// <summary>
    /// Returns the position of a percentile on the axis. The distances between 90 %, 99 % and 99.9
    /// % are equal.
    /// </summary>
    private static double PositionOf(double share) => -Math.Log10(1 - share);

    private static (double X, double Y)[] PointsOf(LatencySummary latency) =>
        [
            (PositionOf(0), latency.MinMs),
            (PositionOf(0.5), latency.P50Ms),
            (PositionOf(0.75), latency.P75Ms),
            (PositionOf(0.9), latency.P90Ms),
            (PositionOf(0.95), latency.P95Ms),
            (PositionOf(0.99), latency.P99Ms),
            (PositionOf(0.999), latency.P999Ms),
            (PositionOf(0.9999), latency.P9999Ms),
        ];

    private static LinePlot Rates(List<BenchRun> runs)
    {
        var ordered = runs.OrderBy(run => run.RatePerSecond).ToList();
        PlotLine[] lines =
        [
            new("p50", [.. ordered.Select(run => (run.RatePerSecond!.Value, run.Latency!.P50Ms))]),
            new("p99", [.. ordered.Select(run => (run.RatePerSecond!.Value, run.Latency!.P99Ms))]),
        ];
        var rates = ordered.Select(run => run.RatePerSecond!.Value);
        return new LinePlot(
            "Latency by load",
            PlotAxis.Linear("calls per second", rates),
            PlotAxis.Logarithmic(Latency, AllY(lines)),
            lines
        );
    }

    private static LinePlot OverTime(BenchRun run)
    {
        PlotLine[] lines = [Line("p50", point => point.P50Ms), Line("p99", point => point.P99Ms)];
        var seconds = run.Series!.Select(point => point.AtMs / 1_000);
        return new LinePlot(
            $"Over time: {run.Name}",
            PlotAxis.Linear("seconds since the start", seconds),
            PlotAxis.Logarithmic(Latency, AllY(lines)),
            lines
        );

        PlotLine Line(string name, Func<SeriesPoint, double?> latency) =>
            new(
                name,
                [
                    .. from point in run.Series!
                    let value = latency(point)
                    where value is not null
                    select (point.AtMs / 1_000, value.Value),
                ]
            );
    }

    private static IEnumerable<double> AllY(IEnumerable<PlotLine> lines) =>
        lines.SelectMany(line => line.Points.Select(point => point.Y));
}
