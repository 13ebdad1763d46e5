using System.Text.Json;

namespace Waverless.Cli.Nodes;

/// <summary>
/// Reads members of JSON responses. The methods return null or an empty result if a member is missing
/// or has an unexpected type, so that the tool also works with older and newer nodes.
/// </summary>
internal static class JsonMembers
{
    public static JsonElement? Member(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object
        && json.TryGetProperty(name, out var member)
        && member.ValueKind != JsonValueKind.Null
            ? member
            : null;

    public static double? Number(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Number } member ? member.GetDouble() : null;

    public static IEnumerable<JsonElement> List(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Array } list ? list.EnumerateArray() : [];
}
