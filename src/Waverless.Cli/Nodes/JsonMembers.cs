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

    /// <summary>
    /// Returns a string member unchanged, and other members as JSON text. Null if there is no such
    /// member.
    /// </summary>
    public static string? Text(this JsonElement json, string name) =>
        json.Member(name) is { } member ? member.ToString() : null;

    public static double? Number(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Number } member ? member.GetDouble() : null;

    public static bool Flag(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.True };

    public static DateTimeOffset? Time(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.String } member
        && member.TryGetDateTimeOffset(out var time)
            ? time
            : null;

    public static IEnumerable<JsonElement> List(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Array } list ? list.EnumerateArray() : [];
}
