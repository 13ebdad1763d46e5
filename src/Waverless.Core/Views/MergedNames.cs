using System.Text.Json;
using Waverless.Cluster;

namespace Waverless.Views;

/// <summary>
/// Merges the nodes' lists of named items, such as apps. The result has one item per name and is
/// sorted by name. The last name of a page is the cursor for the next page.
/// </summary>
/// <param name="list">The name of the list property in the results.</param>
/// <param name="name">The property that contains an item's name.</param>
internal sealed class MergedNames(string list, string name) : IViewMerge
{
    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        query.TryGetNumber("limit", 1, ViewPage.LimitMax, ViewPage.LimitDefault, out var limit);
        var lists = answers.Select(answer => answer.Answer.GetProperty(list));
        var all = MergedObject.Groups(lists, name).ToList();
        var page = all.Take((int)limit).ToList();
        json.WriteStartArray(list);
        MergedObject.WriteItems(json, page);
        json.WriteEndArray();
        var isMore =
            all.Count > page.Count
            || answers.Any(answer => answer.Answer.TryGetProperty("next", out _));
        if (isMore && page.Count > 0)
        {
            json.WriteString("next", page[^1].Key);
        }
    }
}
