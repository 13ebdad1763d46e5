using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Waverless.History;

/// <summary>Replaces the values of sensitive properties in JSON objects, at any depth.</summary>
internal static class JsonMask
{
    /// <summary>
    /// Maximum number of payload bytes that are searched for sensitive values. The rest of a longer
    /// payload is omitted.
    /// </summary>
    public const int BytesMax = 64 * 1024;

    private static readonly byte[] Mask = Encoding.UTF8.GetBytes($"\"{SensitiveFields.Mask}\"");

    public static MaskedPayload Apply(
        SensitiveFields fields,
        ReadOnlySequence<byte> payload,
        ICollection<string> found
    )
    {
        var isWhole = payload.Length <= BytesMax;
        var json = payload.Slice(0, Math.Min(payload.Length, BytesMax)).ToArray();
        var masked = new ArrayBufferWriter<byte>(json.Length);
        var (copied, hasMasked) = (0, false);
        var reader = new Utf8JsonReader(json, isWhole, default);
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType is not JsonTokenType.PropertyName)
                {
                    if (reader.CurrentDepth == 0 && reader.TokenType > JsonTokenType.EndArray)
                    {
                        // A top-level scalar has no property name to check, so it may be sensitive.
                        return default;
                    }

                    continue;
                }

                if (!fields.Contains(reader.GetString()!))
                {
                    continue;
                }

                hasMasked = true;
                masked.Write(json.AsSpan(copied..(int)reader.BytesConsumed));
                copied = json.Length;
                if (!reader.Read())
                {
                    break;
                }

                masked.Write(Mask);
                if (!TrySkip(ref reader, found))
                {
                    break;
                }

                copied = (int)reader.BytesConsumed;
            }
        }
        catch (JsonException)
        {
            // Not JSON, so the sensitive parts are unknown.
            return default;
        }

        masked.Write(json.AsSpan(copied));
        return new MaskedPayload(masked.WrittenMemory, isWhole && !hasMasked);
    }

    /// <summary>
    /// Skips the current value and collects the strings and numbers that it contains. Returns false
    /// if the payload ends within the value.
    /// </summary>
    private static bool TrySkip(ref Utf8JsonReader reader, ICollection<string> found)
    {
        var depth = reader.CurrentDepth;
        while (true)
        {
            if (reader.TokenType == JsonTokenType.String)
            {
                found.Add(reader.GetString()!);
            }
            else if (reader.TokenType == JsonTokenType.Number)
            {
                found.Add(Encoding.UTF8.GetString(reader.ValueSpan));
            }

            var isOpen =
                reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray
                || reader.CurrentDepth > depth;
            if (!isOpen)
            {
                return true;
            }

            if (!reader.Read())
            {
                return false;
            }
        }
    }
}
