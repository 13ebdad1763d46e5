using System.Text.Json;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>nodes</c>: the nodes of the cluster with their state, resource usage and load.
/// </summary>
internal sealed class NodesView(Node node, NodeDetails facts) : INodeView, IViewMerge
{
    private readonly NodeList _nodes = new(node.Cluster);

    public string Name => "nodes";

    public IViewMerge? Merge => this;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct) =>
        new(
            ViewResponse.Of(json =>
            {
                json.WriteStartObject(NodeList.Node);
                facts.Write(json);
                json.WriteEndObject();
            })
        );

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    ) => _nodes.Write(json, answers, isWhole: query[NodeViews.NodeArgument] is null or "all");
}
