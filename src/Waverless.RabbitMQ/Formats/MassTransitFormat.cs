using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using RabbitMQ.Client;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Reads and writes the JSON envelope of MassTransit.</summary>
/// <param name="urns">The types of the published messages.</param>
/// <param name="exchanges">The exchanges to create: that of the type, then those of its base types.</param>
internal sealed class MassTransitFormat(string[] urns, string[] exchanges) : IEnvelopeWriter
{
    public const string MediaType = "application/vnd.masstransit+json";
    public const string TypeHeader = "MT-MessageType";
    public const string TraceHeader = "MT-Activity-Id";

    private static readonly (string Member, string Property)[] _fields =
    [
        ("messageId", "message-id"),
        ("correlationId", "correlation-id"),
        ("conversationId", "conversation-id"),
        ("initiatorId", "initiator-id"),
        ("requestId", "request-id"),
        ("sourceAddress", "source-address"),
        ("responseAddress", "response-address"),
        ("faultAddress", "fault-address"),
        ("sentTime", "sent-time"),
        ("expirationTime", "expiration-time"),
    ];

    /// <summary>Returns null if the body is not an envelope.</summary>
    public static Envelope? Open(ReadOnlyMemory<byte> body)
    {
        var json = JsonBody.Parse(body);
        if (
            JsonBody.Find(json, "message")
                is not { ValueKind: JsonValueKind.Object or JsonValueKind.Array } message
            || JsonBody.Find(json, "messageType") is not { ValueKind: JsonValueKind.Array } types
            || types.GetArrayLength() == 0
        )
        {
            return null;
        }

        var envelope = new Envelope(
            JsonMarshal.GetRawUtf8Value(message).ToArray(),
            JsonBody.MediaType
        )
        {
            Id = JsonBody.TextOf(JsonBody.Find(json, "messageId")),
            Types = [.. types.EnumerateArray().Select(one => one.ToString())],
        };
        envelope.Properties.AddRange(
            _fields.Select(one => (one.Property, JsonBody.TextOf(JsonBody.Find(json, one.Member))))
        );
        envelope.Headers.AddRange(
            from header in JsonBody.MembersOf(JsonBody.Find(json, "headers"))
            where header.Value.ValueKind != JsonValueKind.Null
            select (header.Name, JsonBody.TextOf(header.Value)!)
        );
        return envelope;
    }

    /// <summary>Adds the metadata that the serializer for raw JSON writes to headers.</summary>
    public static Envelope OpenRaw(Envelope raw, Dictionary<string, string> headers)
    {
        raw.Properties.AddRange(
            _fields.Select(one => (one.Property, headers.GetValueOrDefault(one.Member)))
        );
        return raw with { Types = headers[TypeHeader].Split(';') };
    }

    public async Task DeclareAsync(IChannel channel, CancellationToken ct)
    {
        foreach (var name in exchanges)
        {
            await channel.ExchangeDeclareAsync(
                name,
                ExchangeType.Fanout,
                true,
                cancellationToken: ct
            );
        }

        foreach (var parent in exchanges.Skip(1))
        {
            await channel.ExchangeBindAsync(parent, exchanges[0], "", cancellationToken: ct);
        }
    }

    public ReadOnlyMemory<byte> Wrap(ConnectorMessage message, BasicProperties properties)
    {
        if (JsonBody.Parse(message.Payload) is not { ValueKind: JsonValueKind.Object } content)
        {
            throw new InvalidOperationException(
                $"A message of the type '{urns[0]}' must be a JSON object. Send it with EnqueueJsonAsync."
            );
        }

        var (headers, now) = (properties.Headers!, TimeProvider.System.GetUtcNow());
        if (headers.TryGetValue(MessageMapping.TraceParent, out var trace))
        {
            headers[TraceHeader] = trace;
        }

        // Sagas are found by the member of the message.
        var initiator = GuidOf(properties.CorrelationId);
        var correlation =
            GuidOf(JsonBody.TextOf(JsonBody.Find(content, "correlationId"))) ?? initiator;
        var conversation = GuidOf(message.Headers.GetValueOrDefault("amqp-conversation-id"));
        properties.CorrelationId = correlation ?? properties.CorrelationId;
        properties.ContentType = MediaType;

        var body = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(body);
        json.WriteStartObject();
        json.WriteString("messageId", message.Id);
        json.WriteString("correlationId", correlation);
        json.WriteString("conversationId", conversation ?? message.Id);
        json.WriteString("initiatorId", initiator);
        json.WriteString("sentTime", now.UtcDateTime);
        if (
            long.TryParse(properties.Expiration, CultureInfo.InvariantCulture, out var milliseconds)
        )
        {
            json.WriteString("expirationTime", now.UtcDateTime.AddMilliseconds(milliseconds));
        }

        json.WriteStartArray("messageType");
        Array.ForEach(urns, json.WriteStringValue);
        json.WriteEndArray();
        json.WritePropertyName("message");
        content.WriteTo(json);
        json.WriteStartObject("headers");
        foreach (var (name, value) in headers)
        {
            json.WriteString(name, value?.ToString());
        }

        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        return body.WrittenMemory;
    }

    // A consumer fails when it reads an id that is not a GUID.
    private static string? GuidOf(string? text) =>
        Guid.TryParse(text, out var id) && id != Guid.Empty ? id.ToString() : null;
}
