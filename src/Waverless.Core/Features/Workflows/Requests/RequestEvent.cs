using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Waverless.Workflows;

/// <summary>A request in the form of an event. Part of the disk format.</summary>
/// <remarks>
/// The event's name has a suffix that no other event can have, and its data is
/// <c>{"requestId":...,"data":...}</c>. Requests are therefore routed, ordered and masked like events.
/// </remarks>
/// <param name="EventName">Name of the event.</param>
/// <param name="Payload">Data of the event.</param>
internal readonly record struct RequestEvent(string EventName, ReadOnlyMemory<byte> Payload)
{
    public const string Suffix = "/request";

    /// <summary>End of the name of the write that replies. Its type is the id of the request.</summary>
    public const string ReplySuffix = "/reply";

    public string Name => EventName[..^Suffix.Length];

    public string Id => ReadToId().GetString()!;

    /// <summary>The start of <see cref="Payload"/>, which is equal for equal ids.</summary>
    public ReadOnlyMemory<byte> Header => Payload[..(int)ReadToId().BytesConsumed];

    public ReadOnlyMemory<byte> Data => Payload[(Header.Length + ",\"data\":".Length)..^1];

    /// <summary>Tells a repetition from another request with the same id.</summary>
    public long Digest =>
        BinaryPrimitives.ReadInt64LittleEndian(
            SHA256.HashData([.. Encoding.UTF8.GetBytes(Name), .. SHA256.HashData(Payload.Span)])
        );

    public static bool IsName(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <exception cref="ArgumentException">The name, the id or the data is invalid.</exception>
    public static RequestEvent Create(string name, string requestId, ReadOnlySpan<byte> data)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (WorkflowLimits.ValidateName(name) is { } reason)
        {
            throw new ArgumentException($"The request name '{name}' {reason}.", nameof(name));
        }

        if (WorkflowLimits.ValidateId(requestId) is { } error)
        {
            throw new ArgumentException(
                $"The request id '{requestId}' {error}.",
                nameof(requestId)
            );
        }

        var into = new ArrayBufferWriter<byte>();
        try
        {
            using var json = new Utf8JsonWriter(into);
            json.WriteStartObject();
            json.WriteString("requestId", requestId);
            json.WritePropertyName("data");
            json.WriteRawValue(data.IsEmpty ? "null"u8 : data);
            json.WriteEndObject();
        }
        catch (JsonException)
        {
            throw new ArgumentException(
                $"The data of the request '{name}' is not JSON.",
                nameof(data)
            );
        }

        return new(name + Suffix, into.WrittenMemory);
    }

    private Utf8JsonReader ReadToId()
    {
        var json = new Utf8JsonReader(Payload.Span);
        _ = json.Read() && json.Read() && json.Read();
        return json;
    }
}
