using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>View <c>triggers</c>: whether triggers are paused, for each node.</summary>
internal sealed class TriggersView(Node node) : MergedView<TriggersReport, TriggersInfo>(ViewName)
{
    public const string ViewName = "triggers";

    public static TriggersInfo Merge(Reports<TriggersReport> reports) =>
        new(
            reports.Any(report => report.Paused),
            [.. reports.ByNode.Select(one => new NodeTriggersInfo(one.Node, one.Report.Paused))]
        );

    protected override ValueTask<ViewResult<TriggersReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    ) => new(new TriggersReport(node.Triggers.ArePaused));

    protected override TriggersInfo Merge(Reports<TriggersReport> reports, ViewQuery query) =>
        Merge(reports);
}
