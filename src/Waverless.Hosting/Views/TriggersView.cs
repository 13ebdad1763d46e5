using System.Text.Json;
using Waverless.Cluster;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>View <c>triggers</c>: whether triggers are paused, for each node.</summary>
internal sealed class TriggersView(Node node) : INodeView, IViewMerge
{
    public const string ViewName = "triggers";

    private const string Paused = "paused";

    public string Name => ViewName;

    public IViewMerge? Merge => this;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct) =>
        ValueTask.FromResult(GetState(node));

    /// <summary>Returns whether the triggers of a node are paused.</summary>
    public static ViewResponse GetState(Node node) =>
        ViewResponse.Of(json => json.WriteBoolean(Paused, node.Triggers.ArePaused));

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        json.WriteBoolean(Paused, answers.Any(answer => IsPaused(answer.Answer)));
        json.WriteStartArray("nodes");
        foreach (var (id, answer) in answers)
        {
            json.WriteStartObject();
            json.WriteNumber("node", id.Value);
            json.WriteBoolean(Paused, IsPaused(answer));
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static bool IsPaused(JsonElement answer) => answer.GetProperty(Paused).GetBoolean();
}
