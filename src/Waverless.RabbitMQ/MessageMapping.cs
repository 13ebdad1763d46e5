using System.Collections;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Converts between the properties of AMQP and the values that work carries.</summary>
internal sealed record MessageMapping(string TenantHeader, string OrderingHeader)
{
    /// <summary>A header of work that replaces the routing key of a sink.</summary>
    public const string RouteTo = "amqp-route-to";

    public const string TraceParent = "traceparent";
    public const string TraceState = "tracestate";

    private const string Prefix = "amqp-";
    private const StringComparison IgnoreCase = StringComparison.OrdinalIgnoreCase;

    private static readonly JsonSerializerOptions _anyDepth = new() { MaxDepth = int.MaxValue };

    // Work inherits headers, so these would otherwise route or expire the messages that it publishes.
    private static readonly string[] _brokerHeaders =
    [
        "CC",
        "BCC",
        "x-death",
        "x-delay",
        "x-delivery-count",
        "x-acquired-count",
        "x-stream-offset",
        "__dotnet_pub_seq_no",
        "x-dotnet-pub-seq-no",
        TraceParent,
        TraceState,
    ];

    /// <summary>The headers of work that are published.</summary>
    public HashSet<string> PublishedHeaders { get; init; } = [];

    /// <summary>The format of published messages. Null to publish payloads unchanged.</summary>
    public IEnvelopeWriter? Writer { get; init; }

    /// <summary>Returns whether a header belongs to one hop, and is not passed on.</summary>
    public static bool IsOfHop(string name) =>
        _brokerHeaders.Contains(name, StringComparer.OrdinalIgnoreCase)
        || name.StartsWith(Prefix, IgnoreCase)
        || name.StartsWith("x-first-death-", IgnoreCase)
        || name.StartsWith("x-last-death-", IgnoreCase);

    public ConnectorMessage Read(
        BasicDeliverEventArgs delivery,
        QueueFormat format,
        bool hasTenants
    )
    {
        var properties = delivery.BasicProperties;
        var (envelope, received) = Open(delivery, format);
        var headers = new Dictionary<string, string>();
        string? tenant = null,
            key = null,
            parent = null,
            state = null;
        foreach (var (name, value) in received)
        {
            parent = name == TraceParent ? value : parent;
            state = name == TraceState ? value : state;
            key = name.Equals(OrderingHeader, IgnoreCase) ? value : key;
            if (hasTenants && name.Equals(TenantHeader, IgnoreCase))
            {
                // As a header, it would be inherited by work that runs for no tenant or for another one.
                tenant = value;
            }
            else if (!IsOfHop(name))
            {
                headers[name] = value;
            }
        }

        Add("exchange", delivery.Exchange);
        Add("routing-key", delivery.RoutingKey);
        Add("message-id", properties.MessageId);
        Add("correlation-id", properties.CorrelationId);
        Add("reply-to", properties.ReplyTo);
        Add("type", properties.Type);
        Add("content-type", properties.ContentType);
        Add("content-encoding", properties.ContentEncoding);
        Add("type", envelope.Types.FirstOrDefault());
        envelope.Properties.ForEach(one => Add(one.Name, one.Value));
        parent ??= headers.GetValueOrDefault(MassTransitFormat.TraceHeader);
        ActivityContext.TryParse(parent, state, isRemote: true, out var trace);
        return new()
        {
            Payload = envelope.Payload,
            Id = envelope.Id ?? properties.MessageId,
            IsJson = JsonBody.IsJson(envelope.ContentType),
            Error = envelope.Error,
            Tenant = tenant,
            TenantHeader = TenantHeader,
            OrderingKey = format.Order switch
            {
                QueueOrder.Header => key is null or "" ? "-" : key,
                QueueOrder.RoutingKey => delivery.RoutingKey is "" ? "-" : delivery.RoutingKey,
                _ => null,
            },
            Headers = headers,
            TrackedHeaders = [.. headers.Keys.Where(ReceivedIdentity.Includes)],
            Trace = trace,
        };

        void Add(string name, string? value)
        {
            if (!string.IsNullOrEmpty(value))
            {
                headers[Prefix + name] = value;
            }
        }
    }

    public BasicProperties Write(ConnectorMessage message)
    {
        var headers = new Dictionary<string, object?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in ReceivedIdentity.Remove(message))
        {
            if (!IsOfHop(name) && PublishedHeaders.Contains(name))
            {
                headers[name] = value;
            }
        }

        Set(
            OrderingHeader,
            message.OrderingKey ?? (string?)headers.GetValueOrDefault(OrderingHeader)
        );
        Set(TenantHeader, message.Tenant ?? message.Headers.GetValueOrDefault(TenantHeader));
        if (message.Trace is var trace && trace != default)
        {
            Set(TraceParent, $"00-{trace.TraceId}-{trace.SpanId}-{(int)trace.TraceFlags:x2}");
            Set(TraceState, trace.TraceState);
        }

        return new()
        {
            Persistent = true,
            MessageId = message.Id,
            CorrelationId = message.Headers.GetValueOrDefault(Prefix + "correlation-id"),
            ContentType = message.IsJson ? JsonBody.MediaType : null,
            Headers = headers,
        };

        void Set(string name, string? value)
        {
            headers.Remove(name);
            if (value is not null)
            {
                headers[name] = value;
            }
        }
    }

    private static (Envelope, List<(string Name, string Value)> Headers) Open(
        BasicDeliverEventArgs delivery,
        QueueFormat format
    )
    {
        var properties = delivery.BasicProperties;
        List<(string Name, string Value)> headers =
        [
            .. properties.Headers?.Select(one => (one.Key, TextOf(one.Value))) ?? [],
        ];
        var byName = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        headers.ForEach(one => byName[one.Name] = one.Value);

        // The client reuses the buffer after its callback.
        var raw = new Envelope(delivery.Body.ToArray(), properties.ContentType);
        var envelope = format.Read(raw, properties.ContentEncoding, byName);
        if (envelope.Types is not [])
        {
            var inner = envelope.Headers.Select(one => one.Name).ToHashSet(byName.Comparer);
            headers.RemoveAll(one => inner.Contains(one.Name));
            headers.AddRange(envelope.Headers);

            // The stack trace of a message from an error queue can exceed the limit for headers.
            headers.RemoveAll(one =>
                envelope.IsCloudEvent
                    ? CloudEventFormat.AttributeOf(one.Name) is not null
                    : one.Name is "MT-Fault-StackTrace" or "Content-Type"
            );
        }

        return (envelope, headers);
    }

    private static string TextOf(object? value) =>
        value switch
        {
            byte[] bytes => Utf8.IsValid(bytes)
                ? Encoding.UTF8.GetString(bytes)
                : Convert.ToBase64String(bytes),
            BinaryTableValue binary => Convert.ToBase64String(binary.Bytes),
            AmqpTimestamp time => TextOf(time.UnixTime),
            bool flag => flag ? "true" : "false",
            IList or IDictionary<string, object?> => JsonOf(value).ToJsonString(_anyDepth),
            _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
        };

    private static JsonNode JsonOf(object? value) =>
        value switch
        {
            IDictionary<string, object?> table => new JsonObject(
                table.Select(one => KeyValuePair.Create(one.Key, (JsonNode?)JsonOf(one.Value)))
            ),
            IList list and not byte[] => new JsonArray([.. list.Cast<object?>().Select(JsonOf)]),
            _ => JsonValue.Create(TextOf(value)),
        };
}
