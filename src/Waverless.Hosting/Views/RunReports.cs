using Waverless.Diagnostics.Runs;
using Waverless.Hosting.Api;

namespace Waverless.Hosting.Views;

/// <summary>Fills in the run figures of a node's report, and merges the figures of several nodes.</summary>
internal static class RunReports
{
    public static MinuteInfo ToReport(this RunWindow minute) =>
        new MinuteInfo { RatePerSecond = Math.Round(minute.RatePerSecond, 3) }.WithCounts(
            minute.Sum.ToCounts()
        );

    public static T WithCounts<T>(this T report, RunCounts counts)
        where T : RunFigures =>
        report with
        {
            Invocations = counts.Invocations,
            Failures = counts.Failures,
            ColdStarts = counts.ColdStarts,
            Times = counts.Times.IsEmpty ? null : counts.Times.ToArray(),
        };

    /// <summary>Adds up the counts, and computes percentiles from the histograms.</summary>
    public static T WithSum<T>(this T response, IEnumerable<RunFigures> reports)
        where T : RunFigures
    {
        var sum = new RunSum();
        foreach (var report in reports)
        {
            sum.Add(new(report.Invocations, report.Failures, report.ColdStarts, report.Times));
        }

        double? Quantile(double share) =>
            sum.HasTimes ? Math.Round(sum.QuantileMs(share), 3) : null;
        return response with
        {
            Invocations = sum.Invocations,
            Failures = sum.Failures,
            ColdStarts = sum.ColdStarts,
            P50Ms = Quantile(0.5),
            P95Ms = Quantile(0.95),
            P99Ms = Quantile(0.99),
        };
    }

    /// <summary>Adds up the counts and the rates, and computes percentiles.</summary>
    public static T WithSum<T>(this T response, IEnumerable<MinuteInfo> reports)
        where T : MinuteFigures =>
        response.WithSum(reports.AsEnumerable<RunFigures>()) with
        {
            RatePerSecond = Math.Round(reports.Sum(report => report.RatePerSecond), 3),
        };
}
