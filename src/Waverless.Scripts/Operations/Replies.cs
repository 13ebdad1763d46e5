using System.Buffers;
using System.Text.Json;
using Waverless.Scripts.Languages;

namespace Waverless.Scripts.Operations;

/// <summary>Writes the replies of operations.</summary>
internal static class Replies
{
    public static ScriptReply Null { get; } = new(false, "null"u8.ToArray());

    public static ScriptReply True { get; } = new(false, "true"u8.ToArray());

    public static ScriptReply False { get; } = new(false, "false"u8.ToArray());

    public static ScriptReply Text(string? text) => Value(json => json.WriteStringValue(text));

    public static ScriptReply Value(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            write(json);
        }

        return new(false, buffer.WrittenMemory);
    }

    public static ScriptReply Members(
        Action<Utf8JsonWriter> write,
        ReadOnlyMemory<byte> body = default
    )
    {
        var reply = Value(json =>
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        });
        return reply with { Body = body };
    }

    public static string NameOf<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    public static void WriteHeaders(
        this Utf8JsonWriter json,
        IEnumerable<KeyValuePair<string, string>> headers
    )
    {
        json.WriteStartArray("headers");
        foreach (var (name, value) in headers)
        {
            json.WriteStartArray();
            json.WriteStringValue(name.ToLowerInvariant());
            json.WriteStringValue(value);
            json.WriteEndArray();
        }

        json.WriteEndArray();
    }
}
