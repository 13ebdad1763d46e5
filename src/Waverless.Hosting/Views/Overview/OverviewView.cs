using System.Text.Json;
using Waverless.Cluster;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>overview</c>: the state of the nodes, statistics of all functions, and alerts.
/// </summary>
internal sealed class OverviewView(
    Node node,
    NodeDetails facts,
    NodeAlerts concerns,
    TimeProvider time
) : INodeView
{
    private const string Window = "window";

    private readonly OverviewMerge _merge = new(node.Cluster, time);

    public string Name => "overview";

    public IViewMerge? Merge => _merge;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct) =>
        new(ViewResponse.Of(Write));

    private void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject(NodeList.Node);
        facts.Write(json);
        json.WriteEndObject();
        var apps = node.Catalog.Current.Apps;
        json.WriteNumber("apps", apps.Count);
        json.WriteNumber("functionCount", apps.Values.Sum(app => app.Functions.Count));
        RunsJson.Write(json, Window, node.Runs.Window());
        json.WriteNumber("deadLetters", node.Events.Keeper.Index.Depths().Sum(app => app.Count));
        json.WriteNumber("parked", node.Events.Parked.Count);
        json.WriteNumber("backlog", node.Backlog.All.Sum(app => app.Count));
        json.WriteStartArray(OverviewMerge.Alerts);
        foreach (var concern in concerns.Find())
        {
            concern.Write(json);
        }

        json.WriteEndArray();
    }
}
