using System.Text.Json;
using Waverless.Cluster;

namespace Waverless.Views;

/// <summary>Merges the lists of several nodes into one sorted list.</summary>
/// <remarks>
/// Each item gets a <c>node</c> property. The result's <c>next</c> property is the cursor for the
/// next page: the sort value of the last item.
/// </remarks>
/// <param name="list">The name of the list property in the results.</param>
/// <param name="order">
/// The property by which items are sorted, using ordinal string comparison.
/// </param>
/// <param name="isDescending">Whether the greatest value comes first.</param>
internal sealed class MergedList(string list, string order, bool isDescending) : IViewMerge
{
    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        var items = answers
            .Where(answer => answer.Answer.TryGetProperty(list, out _))
            .SelectMany(answer =>
                answer.Answer.GetProperty(list).EnumerateArray().Select(item => (answer.Node, item))
            )
            .ToList();
        items.Sort((a, b) => isDescending ? Compare(b, a) : Compare(a, b));
        query.TryGetNumber("limit", 1, ViewPage.LimitMax, ViewPage.LimitDefault, out var limit);
        var isMore =
            items.Count > limit
            || answers.Any(answer => answer.Answer.TryGetProperty("next", out _));
        json.WriteStartArray(list);
        foreach (var (node, item) in items.Take((int)limit))
        {
            WriteItem(json, node, item);
        }

        json.WriteEndArray();
        if (isMore && items.Count > 0)
        {
            json.WriteString("next", KeyOf(items[(int)Math.Min(limit, items.Count) - 1].item));
        }
    }

    private static void WriteItem(Utf8JsonWriter json, NodeId node, JsonElement item)
    {
        json.WriteStartObject();
        if (!item.TryGetProperty("node", out _))
        {
            json.WriteNumber("node", node.Value);
        }

        foreach (var member in item.EnumerateObject())
        {
            member.WriteTo(json);
        }

        json.WriteEndObject();
    }

    private int Compare((NodeId Node, JsonElement Item) a, (NodeId Node, JsonElement Item) b) =>
        string.CompareOrdinal(KeyOf(a.Item), KeyOf(b.Item)) is not 0 and var order
            ? order
            : a.Node.Value.CompareTo(b.Node.Value);

    private string KeyOf(JsonElement item) =>
        item.TryGetProperty(order, out var key) ? key.ToString() : "";
}
