using RabbitMQ.Client;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>An unacknowledged message, with the properties that the broker has sent.</summary>
internal sealed record Delivery(
    ulong Tag,
    ConnectorMessage Message,
    IReadOnlyBasicProperties Properties
);
