using System.Text.Json;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Entities.Keys;

/// <summary>Distinguishes entities from other values whose keys match the same pattern.</summary>
internal static class KeyOwnership
{
    /// <summary>
    /// Returns whether the JSON of an entry contains each part of its key. This check is faster than
    /// reading the entity, and succeeds unless the entity computes its key.
    /// </summary>
    public static bool ContainsKeyParts(KeyPattern pattern, in KvEntry entry)
    {
        try
        {
            for (var part = 0; part < pattern.PlaceholderCount; part++)
            {
                if (
                    !pattern.TryCapture(entry.Key.Span, part, out var place)
                    || !Contains(entry.Value.Span, entry.Key.Span[place])
                )
                {
                    return false;
                }
            }

            return true;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns whether a key could come from a pattern with longer literal text. That is unlikely if a
    /// separator such as <c>_</c> precedes each part, and no part contains a hyphen after a word.
    /// </summary>
    public static bool CanBeForeign(KeyPattern pattern, ReadOnlySpan<byte> key)
    {
        for (var part = 0; pattern.Matches(key) && part < pattern.PlaceholderCount; part++)
        {
            pattern.TryCapture(key, part, out var place);
            var hasWord =
                key[place].IndexOf((byte)'-') > 0
                && char.IsAsciiLetter((char)key[place][0])
                && !Guid.TryParse(key[place], out _);
            if (hasWord || PatternToken.IsSegmentByte(key[place.Start.Value - 1]))
            {
                return true;
            }
        }

        return false;
    }

    private static bool Contains(ReadOnlySpan<byte> json, ReadOnlySpan<byte> part)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName && reader.Read())
        {
            if (reader.ValueSpan.SequenceEqual(part))
            {
                return true;
            }

            if (reader.TokenType == JsonTokenType.String && part.StartsWith("--"u8))
            {
                var escaped = new KeyBuffer();
                KeyPart.Write(escaped, reader.GetString());
                if (escaped.Written.SequenceEqual(part))
                {
                    return true;
                }
            }

            reader.Skip();
        }

        return false;
    }
}
