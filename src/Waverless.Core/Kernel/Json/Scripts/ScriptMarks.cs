using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>
/// Whitespace that adds type information to the JSON of scripts, and that other readers ignore. The marks are
/// stored with messages and values. See <c>docs/internals/script-protocol.md</c>.
/// </summary>
internal static class ScriptMarks
{
    private const int NameBytesMax = 8 << 10;

    /// <summary>Follows an integer that is a <c>bigint</c>.</summary>
    public static ReadOnlySpan<byte> BigInt => "\t\r\t"u8;

    /// <summary>Ends JSON whose numbers can be results of binary arithmetic.</summary>
    public static ReadOnlySpan<byte> Computed => "\t\r "u8;

    private static ReadOnlySpan<byte> Sensitive => "\t\r\r"u8;

    /// <summary>Deserializes a payload or stored value that a script may have written.</summary>
    public static T? Read<T>(
        ReadOnlySpan<byte> json,
        JsonTypeInfo<T> type,
        Predicate<string>? ignores = null
    ) => JsonCodec.Read(Round(json, type), type, ignores);

    /// <summary>Rounds the computed numbers that become decimals, if the JSON is marked.</summary>
    public static ReadOnlySpan<byte> Round(ReadOnlySpan<byte> json, JsonTypeInfo type) =>
        json.EndsWith(Computed)
            ? ScriptValues.FromScript(JsonCodec.Of(type).Rename(json), type, out _)
            : json;

    /// <summary>Removes the marks that a script has written.</summary>
    public static ReadOnlyMemory<byte> Remove(ReadOnlyMemory<byte> json)
    {
        json = json.Span.EndsWith(Computed) ? json[..^Computed.Length] : json;
        if (json.Span.IndexOf(BigInt) < 0)
        {
            return json;
        }

        var (plain, length) = (new byte[json.Length], 0);
        foreach (var part in json.Span.Split(BigInt))
        {
            json[part].CopyTo(plain.AsMemory(length));
            length += json[part].Length;
        }

        return plain.AsMemory(0, length);
    }

    /// <summary>Returns a payload without any marks, to compare it. Only JSON can have marks.</summary>
    public static ReadOnlySpan<byte> IdentityOf(ReadOnlyMemory<byte> payload) =>
        IdentityOf(new ReadOnlySequence<byte>(payload)).FirstSpan;

    /// <inheritdoc cref="IdentityOf(ReadOnlyMemory{byte})"/>
    public static ReadOnlySequence<byte> IdentityOf(ReadOnlySequence<byte> payload)
    {
        if (!new SequenceReader<byte>(payload).TryReadTo(out ReadOnlySequence<byte> _, "\t\r"u8))
        {
            return payload;
        }

        try
        {
            var reader = new Utf8JsonReader(
                payload,
                new JsonReaderOptions { MaxDepth = int.MaxValue }
            );
            while (reader.Read())
            {
                reader.Skip();
            }
        }
        catch (JsonException)
        {
            return payload;
        }

        var json = payload.IsSingleSegment ? payload.First : payload.ToArray();
        var head = json.TrimEnd(" \t"u8);
        return new(Remove(head.Span.EndsWith(Sensitive) ? head[..^Sensitive.Length] : json));
    }

    /// <summary>Appends the names of sensitive fields, with a space or tab for each bit.</summary>
    public static byte[] AddSensitive(ReadOnlySpan<byte> json, IEnumerable<string> names) =>
        [
            .. json,
            .. Sensitive,
            .. from octet in Encoding.UTF8.GetBytes(string.Join('\n', names))
            from bit in Enumerable.Range(0, 8)
            select (byte)(((octet >> bit) & 1) == 0 ? ' ' : '\t'),
        ];

    /// <summary>Returns the names that <see cref="AddSensitive"/> has appended.</summary>
    public static ImmutableArray<string> ReadSensitive(ReadOnlySpan<byte> json)
    {
        var start = json.TrimEnd(" \t"u8).Length;
        if (!json[..start].EndsWith(Sensitive))
        {
            return [];
        }

        var text = new byte[Math.Min((json.Length - start) / 8, NameBytesMax)];
        for (var bit = 0; bit < text.Length * 8; bit++)
        {
            text[bit / 8] |= (byte)(json[start + bit] == '\t' ? 1 << (bit % 8) : 0);
        }

        return
        [
            .. Encoding.UTF8.GetString(text).Split('\n', StringSplitOptions.RemoveEmptyEntries),
        ];
    }
}
