using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Keeps the id and the type of a received message out of published messages.</summary>
internal static class ReceivedIdentity
{
    private static readonly HashSet<string> _names = new(StringComparer.OrdinalIgnoreCase)
    {
        "MessageId",
        "MessageType",
        "message-id",
        "message-type",
        MassTransitFormat.TypeHeader,
        "MT-OriginalMessageId",
        "NServiceBus.MessageId",
        "NServiceBus.EnclosedMessageTypes",
        "rbs2-msg-id",
        "rbs2-msg-type",
        "cap-msg-id",
        "cap-msg-type",
        "__TypeId__",
    };

    public static bool Includes(string header) =>
        _names.Contains(header) || CloudEventFormat.AttributeOf(header) is "id" or "type";

    public static IEnumerable<KeyValuePair<string, string>> Remove(ConnectorMessage message)
    {
        // The version marks a message as a CloudEvent, which is invalid without an id and a type.
        var isEvent = message.TrackedHeaders.Any(one =>
            CloudEventFormat.AttributeOf(one) is not null
        );
        return message.Headers.Where(one =>
            !message.TrackedHeaders.Contains(one.Key)
            && !(isEvent && CloudEventFormat.AttributeOf(one.Key) == CloudEventFormat.Version)
        );
    }
}
