using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Waverless.Serialization;

namespace Waverless.Invocations.Idempotency;

/// <summary>
/// Hashes used to compare two payloads. The comparison ignores white space and property order in
/// JSON, because they can change when a client retries.
/// </summary>
/// <param name="Exact">SHA-256 hash of the bytes.</param>
/// <param name="Normalized">
/// SHA-256 hash of the JSON without white space and with sorted members. Equals
/// <paramref name="Exact"/> if the payload already has this form, or if it is not a JSON object or
/// array.
/// </param>
internal readonly record struct PayloadFingerprint(byte[] Exact, byte[] Normalized)
{
    /// <summary>
    /// Maximum length of payloads that are compared as JSON. Longer ones are compared as bytes.
    /// </summary>
    public const int JsonBytesMax = 1 << 20;

    private static readonly JsonWriterOptions _compact = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Whether <see cref="Normalized"/> differs from <see cref="Exact"/>.</summary>
    public bool IsRewritten => Exact != Normalized;

    public static PayloadFingerprint Of(in ReadOnlySequence<byte> payload)
    {
        var plain = ScriptMarks.IdentityOf(payload);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in plain)
        {
            hash.AppendData(part.Span);
        }

        var exact = hash.GetHashAndReset();
        var meaning = HashNormalized(plain);
        return new PayloadFingerprint(
            exact,
            meaning is null || meaning.AsSpan().SequenceEqual(exact) ? exact : meaning
        );
    }

    /// <summary>
    /// Returns a fingerprint that also covers a query string. If <paramref name="query"/> is null,
    /// returns this instance.
    /// </summary>
    public PayloadFingerprint With(string? query)
    {
        if (query is null)
        {
            return this;
        }

        var text = Encoding.UTF8.GetBytes(query);
        var exact = SHA256.HashData([.. Exact, .. text]);
        return new PayloadFingerprint(
            exact,
            IsRewritten ? SHA256.HashData([.. Normalized, .. text]) : exact
        );
    }

    /// <summary>
    /// Returns whether a payload with the given hash represents the same request.
    /// </summary>
    public bool Matches(ReadOnlySpan<byte> other) =>
        other.SequenceEqual(Exact) || other.SequenceEqual(Normalized);

    /// <summary>
    /// Returns the hash of the normalized JSON. Null if the payload is not a JSON object or array.
    /// </summary>
    private static byte[]? HashNormalized(in ReadOnlySequence<byte> payload)
    {
        if (payload.Length > JsonBytesMax || !BeginsAsJson(payload))
        {
            return null;
        }

        try
        {
            using var json = JsonDocument.Parse(payload);
            var compact = new ArrayBufferWriter<byte>((int)payload.Length);
            using (var writer = new Utf8JsonWriter(compact, _compact))
            {
                Write(json.RootElement, writer);
            }

            return SHA256.HashData(compact.WrittenSpan);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The payload is not JSON, or it contains invalid Unicode.
            return null;
        }
    }

    private static bool BeginsAsJson(in ReadOnlySequence<byte> payload)
    {
        foreach (var part in payload)
        {
            var rest = part.Span.TrimStart(" \t\r\n"u8);
            if (!rest.IsEmpty)
            {
                return rest[0] is (byte)'{' or (byte)'[';
            }
        }

        return false;
    }

    private static void Write(JsonElement value, Utf8JsonWriter writer)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();

                // The order of members with the same name is significant. OrderBy is stable and
                // preserves that order.
                foreach (
                    var member in value
                        .EnumerateObject()
                        .OrderBy(member => member.Name, StringComparer.Ordinal)
                )
                {
                    writer.WritePropertyName(member.Name);
                    Write(member.Value, writer);
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                {
                    Write(item, writer);
                }

                writer.WriteEndArray();
                break;
            case JsonValueKind.String:
                writer.WriteStringValue(value.GetString());
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }
}
