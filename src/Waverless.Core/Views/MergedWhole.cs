using System.Text.Json;
using Waverless.Cluster;

namespace Waverless.Views;

/// <summary>Merges the complete JSON responses of several nodes with <see cref="MergedObject"/>.</summary>
internal sealed class MergedWhole : IViewMerge
{
    public static MergedWhole Instance { get; } = new();

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    ) => MergedObject.WriteMembers(json, [.. answers.Select(answer => answer.Answer)]);
}
