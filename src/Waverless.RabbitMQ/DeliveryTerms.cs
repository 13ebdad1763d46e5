using System.Globalization;
using RabbitMQ.Client;
using Waverless.Hosting.Connectors;
using Waverless.Kv;

namespace Waverless.RabbitMQ;

/// <summary>Converts the priority and the expiry of messages.</summary>
internal static class DeliveryTerms
{
    private const string PriorityHeader = "amqp-priority";
    private const string ExpirationHeader = "amqp-expiration";
    private const byte High = 9;

    // The broker refuses more than ten years.
    private const long ExpirationMsMax = 3_650 * TimeSpan.MillisecondsPerDay;

    public static ConnectorMessage Read(
        ConnectorMessage message,
        IReadOnlyBasicProperties properties,
        QueueOptions options
    ) =>
        message with
        {
            Priority =
                properties.Priority >= options.HighPriorityMin
                    ? MessagePriority.High
                    : message.Priority,

            // The expiration 0 asks only for an immediate delivery, which has happened.
            ExpiresAt =
                EnvelopeExpiryOf(message, properties)
                ?? (
                    Parse(properties.Expiration, ExpirationMsMax) is > 0 and var ms
                        ? TimeProvider.System.GetUtcNow().AddMilliseconds(ms)
                        : null
                ),
        };

    public static void Write(ConnectorMessage message, BasicProperties properties)
    {
        properties.Priority =
            (byte?)HeaderOf(message, PriorityHeader, byte.MaxValue)
            ?? (message.Priority == MessagePriority.High ? High : default);
        properties.Expiration = HeaderOf(message, ExpirationHeader, ExpirationMsMax)
            ?.ToString(CultureInfo.InvariantCulture);
    }

    // The broker removes the expiration of a dead letter, but cannot change its envelope.
    private static DateTimeOffset? EnvelopeExpiryOf(
        ConnectorMessage message,
        IReadOnlyBasicProperties properties
    ) =>
        (properties.Expiration is not null || properties.Headers?.ContainsKey("x-death") != true)
        && DateTimeOffset.TryParse(
            message.Headers.GetValueOrDefault("amqp-expiration-time"),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    private static long? HeaderOf(ConnectorMessage message, string name, long max) =>
        !message.Headers.TryGetValue(name, out var text)
            ? null
            : Parse(text, max)
                ?? throw new InvalidOperationException(
                    $"The header '{name}' is '{text}'; expected a whole number from 0 to {max}."
                );

    private static long? Parse(string? text, long max) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number <= max
            ? number
            : null;
}
