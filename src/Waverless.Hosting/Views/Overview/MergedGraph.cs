using System.Text.Json;
using Waverless.Cluster;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// Merges the function graphs of several nodes. Edges with the same source and target are combined:
/// their rates, failures and backlogs are added, and the highest lag is used.
/// </summary>
internal sealed class MergedGraph : IViewMerge
{
    public const string Edges = "edges";
    public const string Rate = "ratePerSecond";
    public const string Failures = "failures";
    public const string Backlog = "backlog";
    public const string Lag = "lagMs";

    public static MergedGraph Instance { get; } = new();

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        json.WriteStartArray("functions");
        var functions = answers.Select(answer => answer.Answer.GetProperty("functions"));
        MergedObject.WriteItems(json, MergedObject.Groups(functions, "function"));
        json.WriteEndArray();
        json.WriteStartArray(Edges);
        var edges = answers
            .SelectMany(answer => answer.Answer.GetProperty(Edges).EnumerateArray())
            .GroupBy(edge => (Text(edge, "from"), Text(edge, "to")));
        foreach (var same in edges)
        {
            json.WriteStartObject();
            json.WriteString("from", same.Key.Item1);
            json.WriteString("to", same.Key.Item2);
            json.WriteNumber(Rate, same.Sum(edge => edge.GetProperty(Rate).GetDouble()));
            json.WriteNumber(Failures, same.Sum(edge => edge.GetProperty(Failures).GetInt64()));
            json.WriteNumber(Backlog, same.Sum(edge => edge.GetProperty(Backlog).GetInt64()));
            json.WriteNumber(Lag, same.Max(edge => edge.GetProperty(Lag).GetInt64()));
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static string Text(JsonElement edge, string name) =>
        edge.GetProperty(name).GetString()!;
}
