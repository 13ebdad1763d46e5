using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>overview</c>: the state of the nodes, statistics of all functions, and alerts.
/// </summary>
internal sealed class OverviewView(
    Node node,
    NodeDetails facts,
    NodeAlerts concerns,
    WorkflowProblems workflows,
    TimeProvider time
) : MergedView<OverviewReport, OverviewInfo>("overview")
{
    private readonly OverviewMerge _merge = new(node.Cluster, time);

    /// <summary>Always true: the overview lists the nodes that are down as alerts.</summary>
    public override bool ReportsDownNodes => true;

    protected override async ValueTask<ViewResult<OverviewReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var alerts = await workflows.FindAlertsAsync(ct);
        var apps = node.Catalog.Current.Apps;
        return new OverviewReport(
            facts.Describe(),
            apps.Count,
            apps.Values.Sum(app => app.Functions.Count),
            node.Runs.Window().ToReport(),
            node.Events.Keeper.Index.Depths().Sum(app => app.Count),
            node.Events.Parked.Count,
            node.Backlog.All.Sum(app => app.Count),
            [.. concerns.Find(), .. alerts]
        );
    }

    protected override OverviewInfo Merge(Reports<OverviewReport> reports, ViewQuery query) =>
        _merge.Merge(reports);
}
