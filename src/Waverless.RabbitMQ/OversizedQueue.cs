using RabbitMQ.Client;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Moves the messages that are too large for the node to a queue of their own.</summary>
/// <remarks>A message stays unacknowledged until it has moved, while the consumer continues.</remarks>
internal sealed class OversizedQueue(
    Broker broker,
    string name,
    IChannel consumer,
    SourceInbox inbox
)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Succeeds when all added messages are acknowledged.</summary>
    public Task Moved { get; private set; } = Task.CompletedTask;

    public void Add(Delivery delivery) => Moved = MoveAsync(Moved, delivery, inbox.Aborted);

    private async Task MoveAsync(Task earlier, Delivery delivery, CancellationToken ct)
    {
        await earlier;
        using var retries = new PeriodicTimer(RetryInterval);
        for (var hasFailed = false; consumer.IsOpen; hasFailed = true)
        {
            try
            {
                await PublishAsync(delivery, ct);
                await consumer.BasicAckAsync(delivery.Tag, multiple: false, CancellationToken.None);
                if (hasFailed)
                {
                    inbox.ReportProblem(null);
                }

                return;
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                ct.ThrowIfCancellationRequested();
                inbox.ReportProblem(
                    $"An oversized message cannot move to the queue '{name}': {failure.Message}"
                );
            }

            await retries.WaitForNextTickAsync(ct);
        }
    }

    private async Task PublishAsync(Delivery delivery, CancellationToken ct)
    {
        var properties = new BasicProperties(delivery.Properties)
        {
            Persistent = true,
            Expiration = null,
            UserId = null,
            Headers = delivery
                .Properties.Headers?.Where(one => one.Key is not ("CC" or "BCC"))
                .ToDictionary(),
        };

        // On the consumer's connection, an alarm of the broker would also block the acknowledgements.
        var connection = await broker.ConnectAsync($"to {name}", ct);
        try
        {
            var channel = await connection.CreateChannelAsync(Broker.Confirming, ct);
            if (
                !await Broker.ExistsAsync(
                    connection,
                    one => one.QueueDeclarePassiveAsync(name, ct),
                    ct
                )
            )
            {
                var arguments = new QueueOptions().Arguments;
                await channel.QueueDeclareAsync(
                    name,
                    true,
                    false,
                    false,
                    arguments,
                    cancellationToken: ct
                );
            }

            await channel.BasicPublishAsync(
                "",
                name,
                true,
                properties,
                delivery.Message.Payload,
                ct
            );
        }
        finally
        {
            await Broker.CloseAsync(connection);
        }
    }
}
