using System.Text.Json;

namespace Waverless.Views;

/// <summary>
/// Merges the responses of several nodes about the same object, such as an app. Invocation counts
/// and the properties in <see cref="SummedProperties"/> are summed, functions are merged by name, and all
/// other values are taken from the first node.
/// </summary>
internal static class MergedObject
{
    /// <summary>
    /// Name of the property that holds the invocation counts in a node's response. In the merged
    /// object, the counts are top-level properties.
    /// </summary>
    public const string Runs = "runs";

    private const string Functions = "functions";
    private const string Function = "function";

    private static readonly string[] SummedProperties =
    [
        "backlog",
        "deadLetters",
        "parked",
        "keys",
        "bytes",
    ];

    /// <summary>Writes the properties of the merged object.</summary>
    public static void WriteMembers(Utf8JsonWriter json, IReadOnlyCollection<JsonElement> told)
    {
        var members = told.SelectMany(one => one.EnumerateObject())
            .GroupBy(member => member.Name, member => member.Value, StringComparer.Ordinal);
        foreach (var member in members)
        {
            var first = member.First();
            if (RunsJson.HasCounts(first))
            {
                WriteRuns(json, member.Key, member);
            }
            else if (
                first.ValueKind == JsonValueKind.Number
                && SummedProperties.Contains(member.Key)
            )
            {
                json.WriteNumber(member.Key, member.Sum(value => value.GetInt64()));
            }
            else if (member.Key == Functions && first.ValueKind == JsonValueKind.Array)
            {
                json.WriteStartArray(member.Key);
                WriteItems(json, Groups(member, Function));
                json.WriteEndArray();
            }
            else
            {
                json.WritePropertyName(member.Key);
                first.WriteTo(json);
            }
        }
    }

    /// <summary>
    /// Groups the items of several lists by the value of the property <paramref name="name"/>. The
    /// groups are sorted by that value.
    /// </summary>
    public static IEnumerable<IGrouping<string, JsonElement>> Groups(
        IEnumerable<JsonElement> lists,
        string name
    ) =>
        lists
            .SelectMany(list => list.EnumerateArray())
            .GroupBy(item => item.GetProperty(name).GetString()!, StringComparer.Ordinal)
            .OrderBy(same => same.Key, StringComparer.Ordinal);

    public static void WriteItems(
        Utf8JsonWriter json,
        IEnumerable<IGrouping<string, JsonElement>> groups
    )
    {
        foreach (var same in groups)
        {
            json.WriteStartObject();
            WriteMembers(json, [.. same]);
            json.WriteEndObject();
        }
    }

    private static void WriteRuns(Utf8JsonWriter json, string name, IEnumerable<JsonElement> told)
    {
        if (name == Runs)
        {
            RunsJson.WriteMerged(json, told);
            return;
        }

        json.WriteStartObject(name);
        RunsJson.WriteMerged(json, told);
        json.WriteEndObject();
    }
}
