using System.Text.Json;

namespace Waverless.Hosting.Views;

/// <summary>A problem that needs the operator's attention.</summary>
/// <param name="IsError">Whether the problem is an error. False for a warning.</param>
/// <param name="Code">Code of the problem, for programs.</param>
/// <param name="Text">Description of the problem, for people.</param>
internal sealed record Alert(bool IsError, string Code, string Text)
{
    /// <summary>
    /// Node that has the problem. Null if the problem does not belong to a single node.
    /// </summary>
    public uint? Node { get; init; }

    public string? App { get; init; }

    public string? Function { get; init; }

    /// <summary>Number of occurrences. Null if the problem cannot be counted.</summary>
    public long? Count { get; init; }

    /// <summary>Dashboard view with details. Null if there is none.</summary>
    public string? Link { get; init; }

    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString("severity", IsError ? "error" : "warning");
        json.WriteString("code", Code);
        json.WriteString("text", Text);
        if (Node is { } node)
        {
            json.WriteNumber("node", node);
        }

        WriteIfAny(json, "app", App);
        WriteIfAny(json, "function", Function);
        if (Count is { } count)
        {
            json.WriteNumber("count", count);
        }

        WriteIfAny(json, "link", Link);
        json.WriteEndObject();
    }

    /// <summary>Reads an alert from another node's response.</summary>
    public static Alert Read(JsonElement json) =>
        new(
            json.GetProperty("severity").GetString() == "error",
            json.GetProperty("code").GetString()!,
            json.GetProperty("text").GetString()!
        )
        {
            Node = json.TryGetProperty("node", out var node) ? node.GetUInt32() : null,
            App = TextOf(json, "app"),
            Function = TextOf(json, "function"),
            Count = json.TryGetProperty("count", out var count) ? count.GetInt64() : null,
            Link = TextOf(json, "link"),
        };

    private static string? TextOf(JsonElement json, string name) =>
        json.TryGetProperty(name, out var text) ? text.GetString() : null;

    private static void WriteIfAny(Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
        {
            json.WriteString(name, text);
        }
    }
}
