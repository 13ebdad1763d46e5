using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Hosting.Cluster;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>nodes</c>: the nodes of the cluster with their state, resource usage and load.
/// </summary>
internal sealed class NodesView(Node node, NodeDetails facts, ClusterSetup cluster)
    : MergedView<NodeReport, NodesInfo>("nodes")
{
    private readonly NodeList _nodes = new(node.Cluster);

    protected override ValueTask<ViewResult<NodeReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var connections = node.Cluster is null ? null : cluster.ListConnections();
        return new(new NodeReport(facts.Describe() with { Connections = connections }));
    }

    protected override NodesInfo Merge(Reports<NodeReport> reports, ViewQuery query)
    {
        var isWhole = query[NodeViews.NodeArgument] is null or "all";
        return new(_nodes.Merge(reports.Select(report => report.Self), isWhole));
    }
}
