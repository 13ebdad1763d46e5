using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Waverless.Serialization;

namespace Waverless.Splitting.Pairs;

/// <summary>Converts between lines and the JSON of scripts, processes and WebAssembly guests.</summary>
internal static class JsonPairs
{
    private const int DepthMax = 256;

    /// <summary>Returns the lines for a JSON response. Null for a number or a boolean.</summary>
    /// <param name="json">A text, an object, or an array of pairs or lines.</param>
    /// <param name="keepsTypes">Whether all values are marked as JSON, because they will be grouped.</param>
    /// <exception cref="FormatException">The JSON has another form.</exception>
    /// <exception cref="JsonException">The response is not JSON.</exception>
    public static byte[]? ToLines(ReadOnlyMemory<byte> json, bool keepsTypes)
    {
        using var document = JsonDocument.Parse(json, new() { MaxDepth = DepthMax });
        using var lines = new PooledList<byte>();
        var root = document.RootElement;
        switch (root.ValueKind)
        {
            case JsonValueKind.Object:
                foreach (var member in root.EnumerateObject())
                {
                    TextField.Key.Write(
                        TextField.Unescape(JsonMarshal.GetRawUtf8PropertyName(member)),
                        lines
                    );
                    EndLine(member.Value, keepsTypes, lines);
                }

                break;
            case JsonValueKind.Array:
                foreach (var item in root.EnumerateArray())
                {
                    WriteItem(item, keepsTypes, lines);
                }

                break;
            case JsonValueKind.String:
                Encoding.UTF8.GetBytes(TextOf(root), lines);
                break;
            case not JsonValueKind.Null:
                return null;
        }

        return lines.Span.ToArray();
    }

    /// <summary>Returns an object with an array of values for each key.</summary>
    /// <exception cref="FormatException">A key is null, or a line is not valid.</exception>
    public static byte[] ToGroups(GroupedShare share)
    {
        using var json = new PooledList<byte>();
        json.Add((byte)'{');
        foreach (var group in share.ReadGroups())
        {
            json.AddRange(json.Count > 1 ? ","u8 : default);
            TextField.WriteJson(
                TextField.Key.Read(group.Key) ?? throw new FormatException("A key is null."),
                json
            );
            json.Add((byte)':');
            using var values = new GroupReader(group);
            for (var before = '['; values.TryRead(out var value); before = ',')
            {
                json.Add((byte)before);
                WriteGrouped(value, json);
            }

            json.Add((byte)']');
        }

        json.Add((byte)'}');
        return json.Span.ToArray();
    }

    private static void WriteGrouped(ReadOnlySpan<byte> value, PooledList<byte> json)
    {
        if (value is [TextField.Mark, .. var marked] && JsonSyntax.IsValid(marked, DepthMax))
        {
            json.AddRange(marked);
        }
        else
        {
            TextField.WriteJson(TextField.Value.Read(value)!, json);
        }
    }

    private static void WriteItem(JsonElement item, bool keepsTypes, PooledList<byte> lines)
    {
        if (item.ValueKind == JsonValueKind.String)
        {
            WriteLine(TextOf(item), lines);
            return;
        }

        var (key, value) =
            FindPair(item) ?? throw new FormatException("An element is neither a pair nor a line.");
        WriteKey(key, lines);
        EndLine(value, keepsTypes, lines);
    }

    private static void WriteLine(string line, PooledList<byte> lines)
    {
        if (line.Contains('\n', StringComparison.Ordinal))
        {
            throw new FormatException("A line contains a line feed.");
        }

        Encoding.UTF8.GetBytes(line, lines);
        lines.Add(PairLine.End);
    }

    /// <summary>Accepts an array of two elements, and the JSON of a KeyValuePair or tuple of .NET.</summary>
    private static (JsonElement Key, JsonElement Value)? FindPair(JsonElement item)
    {
        return item.ValueKind switch
        {
            JsonValueKind.Array when item.GetArrayLength() == 2 => (item[0], item[1]),
            JsonValueKind.Object when item.GetPropertyCount() == 2 => Named("key", "value")
                ?? Named("item1", "item2"),
            _ => null,
        };

        (JsonElement, JsonElement)? Named(string first, string second) =>
            item.TryGetProperty(first, out var key) && item.TryGetProperty(second, out var value)
                ? (key, value)
                : null;
    }

    private static void WriteKey(JsonElement key, PooledList<byte> lines)
    {
        switch (key.ValueKind)
        {
            case JsonValueKind.Object or JsonValueKind.Array:
                throw new FormatException(
                    "A key is an object or array. Join its parts into a string."
                );
            case JsonValueKind.String or JsonValueKind.Null:
                TextField.Key.Write(
                    key.ValueKind == JsonValueKind.Null ? null : TextOf(key),
                    lines
                );
                break;
            default:
                lines.AddRange(Normalize(JsonMarshal.GetRawUtf8Value(key)));
                break;
        }
    }

    /// <summary>Lets the keys 1 and 1.00 meet, and 0 and -0.0.</summary>
    private static ReadOnlySpan<byte> Normalize(ReadOnlySpan<byte> number)
    {
        if (number.Contains((byte)'.') && !number.ContainsAny("eE"u8))
        {
            number = number.TrimEnd((byte)'0').TrimEnd((byte)'.');
        }

        return number.SequenceEqual("-0"u8) ? number[1..] : number;
    }

    private static void EndLine(JsonElement value, bool keepsTypes, PooledList<byte> lines)
    {
        lines.Add(PairLine.Separator);
        if (!keepsTypes && value.ValueKind == JsonValueKind.String)
        {
            TextField.Value.Write(TextOf(value), lines);
        }
        else
        {
            lines.AddRange(keepsTypes ? [TextField.Mark] : []);
            JsonField.WriteOnOneLine(JsonMarshal.GetRawUtf8Value(value), lines);
        }

        lines.Add(PairLine.End);
    }

    private static string TextOf(JsonElement text) =>
        TextField.Unescape(JsonMarshal.GetRawUtf8Value(text)[1..^1]);
}
