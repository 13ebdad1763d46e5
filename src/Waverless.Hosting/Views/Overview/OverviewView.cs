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
    WorkflowProblems workflows,
    TimeProvider time
) : INodeView
{
    private const string Window = "window";

    private readonly OverviewMerge _merge = new(node.Cluster, time);

    public string Name => "overview";

    public IViewMerge? Merge => _merge;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var alerts = await workflows.FindAlertsAsync(ct);
        return ViewResponse.Of(json => Write(json, concerns.Find().Concat(alerts)));
    }

    private void Write(Utf8JsonWriter json, IEnumerable<Alert> alerts)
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
        foreach (var concern in alerts)
        {
            concern.Write(json);
        }

        json.WriteEndArray();
    }
}
