using Waverless.Cluster;
using Waverless.Cluster.Membership;
using Waverless.Diagnostics.Runs;
using Waverless.Hosting.Api;

namespace Waverless.Hosting.Views;

/// <summary>Merges the overviews of all nodes.</summary>
internal sealed class OverviewMerge(ClusterMember? cluster, TimeProvider time)
{
    /// <summary>
    /// Maximum number of alerts. Errors come first, and alerts about nodes and apps come before
    /// alerts about functions.
    /// </summary>
    public const int AlertsMax = 100;

    private readonly NodeList _nodes = new(cluster);

    public OverviewInfo Merge(Reports<OverviewReport> reports) =>
        new(
            time.GetUtcNow(),
            _nodes.Merge(reports.Select(report => report.Self), isWhole: true),
            reports.Max(report => report.Apps),
            reports.Max(report => report.FunctionCount),
            new WindowInfo(RunLimits.WindowSeconds).WithSum(reports.Select(one => one.Window)),
            reports.Sum(report => report.DeadLetters),
            reports.Sum(report => report.Parked),
            reports.Sum(report => report.Backlog),
            [.. Find(reports).Take(AlertsMax)]
        );

    /// <summary>
    /// Collects the alerts. Equal alerts of several nodes become one alert, and their counts are
    /// added up.
    /// </summary>
    private IEnumerable<Alert> Find(Reports<OverviewReport> reports)
    {
        var told = reports
            .SelectMany(report => report.Attention)
            .GroupBy(concern => (concern.Code, concern.App, concern.Function, concern.Node))
            .Select(same => new Alert(
                same.First().Severity,
                same.Key.Code,
                same.First().Text,
                same.Key.Node,
                same.Key.App,
                same.Key.Function,
                same.Any(one => one.Count is not null) ? same.Sum(one => one.Count) : null,
                same.First().Link
            ));
        return UnavailableAlerts(reports)
            .Concat(VersionAlerts(reports))
            .Concat(told)
            .OrderByDescending(concern => concern.IsError)
            // Alerts about nodes and apps come first, because they often explain why functions
            // fail.
            .ThenBy(concern => concern.Function is not null);
    }

    private IEnumerable<Alert> UnavailableAlerts(Reports<OverviewReport> reports) =>
        _nodes
            .FindUnavailable(reports.Select(report => report.Self))
            .Select(member => new Alert(
                member.State == MemberState.Out,
                member.State == MemberState.Out ? "node_out" : "node_silent",
                $"Node {member.Id} is not responding."
            )
            {
                Node = member.Id.Value,
                Link = "cluster",
            });

    private static IEnumerable<Alert> VersionAlerts(Reports<OverviewReport> reports)
    {
        var versions = reports.Select(report => report.Self.Version).Distinct().Order().ToList();
        if (versions.Count > 1)
        {
            yield return new Alert(
                false,
                "version_skew",
                $"The nodes run different versions: {string.Join(", ", versions)}."
            )
            {
                Link = "cluster",
            };
        }
    }
}
