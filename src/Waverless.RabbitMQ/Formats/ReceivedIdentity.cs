using System.Security.Cryptography;
using System.Text;

namespace Waverless.RabbitMQ;

/// <summary>Keeps the id and the type of a received message out of published messages.</summary>
/// <remarks>
/// Work inherits all headers. One more header lists hashes of the received values, so that the values that
/// the application sets itself are still published.
/// </remarks>
internal static class ReceivedIdentity
{
    private const string Marker = "amqp-received";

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

    public static Dictionary<string, string> Mark(Dictionary<string, string> headers) =>
        // The marker is first, because a dead letter keeps only the headers that fit.
        string.Join(' ', headers.Where(IsIdentity).Select(HashOf))
            is { Length: > 0 } hashes
            ? headers.Prepend(new(Marker, hashes)).ToDictionary()
            : headers;

    public static IEnumerable<KeyValuePair<string, string>> Remove(
        IReadOnlyDictionary<string, string> headers
    )
    {
        if (headers.GetValueOrDefault(Marker)?.Split(' ') is not { } hashes)
        {
            return headers;
        }

        // The version marks a message as a CloudEvent, which is invalid without an id and a type.
        var received = headers
            .Where(one => IsIdentity(one) && hashes.Contains(HashOf(one)))
            .ToList();
        var isEvent = received.Exists(one => CloudEventFormat.AttributeOf(one.Key) is not null);
        return headers.Where(one =>
            !received.Contains(one)
            && !(isEvent && CloudEventFormat.AttributeOf(one.Key) == CloudEventFormat.Version)
        );
    }

    private static bool IsIdentity(KeyValuePair<string, string> header) =>
        _names.Contains(header.Key) || CloudEventFormat.AttributeOf(header.Key) is "id" or "type";

    private static string HashOf(KeyValuePair<string, string> header) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(header.Value)), 0, 8);
}
