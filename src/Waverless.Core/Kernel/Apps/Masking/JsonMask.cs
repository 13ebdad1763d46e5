using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Waverless.Apps;

/// <summary>Replaces the values of sensitive properties in JSON objects, at any depth.</summary>
internal static class JsonMask
{
    /// <summary>
    /// Default number of payload bytes that are shown. The rest of a longer payload is omitted.
    /// </summary>
    public const int BytesMax = 64 * 1024;

    private static readonly byte[] Mask = Encoding.UTF8.GetBytes($"\"{SensitiveFields.Mask}\"");

    // As lenient as any options of the serializer, so that no accepted payload goes unsearched.
    private static readonly JsonReaderOptions Lenient = new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
        MaxDepth = int.MaxValue,
    };

    private static ReadOnlySpan<byte> ByteOrderMark => [0xEF, 0xBB, 0xBF];

    /// <summary>Returns whether a payload begins like a JSON object, array, string or comment.</summary>
    public static bool MayBeJson(ReadOnlySequence<byte> payload)
    {
        var reader = new SequenceReader<byte>(payload);
        reader.IsNext(ByteOrderMark, advancePast: true);
        reader.AdvancePastAny(" \t\r\n"u8);
        return reader.TryPeek(out var first) && "{[\"/"u8.Contains(first);
    }

    /// <summary>Collects all strings and numbers of a JSON text, up to its first error.</summary>
    public static void CollectAll(ReadOnlySpan<byte> json, ICollection<string> found)
    {
        var reader = new Utf8JsonReader(json.StartsWith(ByteOrderMark) ? json[3..] : json, Lenient);
        try
        {
            _ = reader.Read() && TrySkip(ref reader, found);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // No function can read the values after the error as JSON.
        }
    }

    public static MaskedPayload Apply(
        SensitiveFields fields,
        ReadOnlySequence<byte> payload,
        ICollection<string> found,
        int bytesMax
    )
    {
        var isWhole = payload.Length <= bytesMax;
        var json = payload.Slice(0, Math.Min(payload.Length, bytesMax)).ToArray();
        json = json.AsSpan().StartsWith(ByteOrderMark) ? json[3..] : json;
        var masked = new ArrayBufferWriter<byte>(json.Length + 1);
        var (copied, hasMasked) = (0, false);
        var reader = new Utf8JsonReader(json, isWhole, new JsonReaderState(Lenient));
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
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // Not JSON, so the sensitive parts are unknown.
            return default;
        }

        if (!isWhole && reader.TokenType == JsonTokenType.None)
        {
            // The shown bytes end within the first token, which is therefore a top-level scalar.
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
                if (reader.ValueIsEscaped)
                {
                    // A function can log its payload with the sender's escapes.
                    found.Add(Encoding.UTF8.GetString(reader.ValueSpan));
                }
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
