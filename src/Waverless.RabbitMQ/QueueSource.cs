using System.Text;
using System.Threading.Channels;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Consumes a queue, and acknowledges its messages after the node has stored them.</summary>
/// <remarks>
/// Messages are never requeued one by one, because a quorum queue discards them after 20 deliveries. While
/// the node cannot store them, they stay unacknowledged, and the prefetch limit stops the broker.
/// </remarks>
internal sealed class QueueSource(Broker broker, string queue, QueueOptions options)
    : IMessageSource
{
    public const string OversizedSuffix = ".oversized";

    public async Task RunAsync(SourceInbox inbox, CancellationToken ct)
    {
        var connection = await broker.ConnectAsync($"from {queue}", ct);
        try
        {
            await DeclareAsync(connection, ct);
            var channel = await connection.CreateChannelAsync(Broker.Confirming, ct);
            var deliveries = await ConsumeAsync(channel, inbox, ct);
            inbox.ReportConnected();
            while (await deliveries.WaitToReadAsync(ct))
            {
                // The broker sends the other half of the prefetched messages during the commit.
                List<Delivery> batch = [];
                while (batch.Count < (options.Prefetch + 1) / 2 && deliveries.TryRead(out var next))
                {
                    batch.Add(next);
                }

                await StoreAsync(connection, channel, inbox, batch, ct);
            }
        }
        finally
        {
            await Broker.CloseAsync(connection);
        }
    }

    /// <summary>Runs a passive declaration, which closes its channel if the name does not exist.</summary>
    private static async Task<bool> ExistsAsync(
        IConnection connection,
        Func<IChannel, Task> declare,
        CancellationToken ct
    )
    {
        await using var channel = await connection.CreateChannelAsync(cancellationToken: ct);
        try
        {
            await declare(channel);
            return true;
        }
        catch (OperationInterruptedException e)
            when (e.ShutdownReason?.ReplyCode == Constants.NotFound)
        {
            return false;
        }
    }

    private async Task DeclareAsync(IConnection connection, CancellationToken ct)
    {
        // Version 3 reads the delivery limit -1 as zero, and would discard each returned message.
        if (
            connection.ServerProperties?.TryGetValue("version", out var version) == true
            && version is byte[] text
            && text is [< (byte)'4', (byte)'.', ..]
        )
        {
            throw new NotSupportedException(
                $"The broker has version {Encoding.UTF8.GetString(text)}; expected RabbitMQ 4 or later."
            );
        }

        await using var channel = await connection.CreateChannelAsync(cancellationToken: ct);
        var arguments = new Dictionary<string, object?>(options.Arguments);
        var isOrdered = options.Order != QueueOrder.None;
        if (isOrdered)
        {
            arguments["x-single-active-consumer"] = true;
        }

        // Only a full declaration shows whether an existing queue has a single active consumer.
        if (
            isOrdered
            || !await ExistsAsync(connection, one => one.QueueDeclarePassiveAsync(queue, ct), ct)
        )
        {
            try
            {
                await channel.QueueDeclareAsync(
                    queue,
                    true,
                    false,
                    false,
                    arguments,
                    cancellationToken: ct
                );
            }
            catch (OperationInterruptedException e)
                when (isOrdered
                    && e.ShutdownReason is { ReplyCode: Constants.PreconditionFailed } reason
                )
            {
                throw new InvalidOperationException(
                    $"The ordered queue '{queue}' must be durable, and have 'x-single-active-consumer' and "
                        + $"exactly the Arguments of its options. {reason.ReplyText}",
                    e
                );
            }
        }

        foreach (var (exchange, routingKey, type) in options.Bindings)
        {
            if (
                !await ExistsAsync(
                    connection,
                    one => one.ExchangeDeclarePassiveAsync(exchange, ct),
                    ct
                )
            )
            {
                await channel.ExchangeDeclareAsync(exchange, type, true, cancellationToken: ct);
            }

            await channel.QueueBindAsync(queue, exchange, routingKey, cancellationToken: ct);
        }
    }

    private async Task<ChannelReader<Delivery>> ConsumeAsync(
        IChannel channel,
        SourceInbox inbox,
        CancellationToken ct
    )
    {
        // The prefetch limit bounds this buffer.
        var buffer = Channel.CreateUnbounded<Delivery>(new() { SingleReader = true });
        var format = new QueueFormat(options, inbox.FindPayloadType(), broker.Mapping.IsStrict);
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, delivery) =>
        {
            var message = broker.Mapping.Read(delivery, format, inbox.HasTenants);
            buffer.Writer.TryWrite(new(delivery.DeliveryTag, message, delivery.BasicProperties));
            return Task.CompletedTask;
        };
        // After a lost delivery, the acknowledgement of a later one would include it.
        channel.CallbackExceptionAsync += (_, failure) => EndAsync(failure.Exception.Message);
        consumer.UnregisteredAsync += (_, _) =>
            EndAsync(
                channel.CloseReason?.ReplyText ?? "The queue was deleted, or its node has failed."
            );
        channel.ChannelShutdownAsync += (_, reason) => EndAsync(reason.ReplyText);
        await channel.BasicQosAsync(0, (ushort)options.Prefetch, global: false, ct);
        await channel.BasicConsumeAsync(queue, autoAck: false, consumer, ct);
        return buffer.Reader;

        Task EndAsync(string reason)
        {
            buffer.Writer.TryComplete(
                new IOException($"RabbitMQ has ended the consumer: {reason}")
            );
            return Task.CompletedTask;
        }
    }

    private async Task StoreAsync(
        IConnection connection,
        IChannel channel,
        SourceInbox inbox,
        List<Delivery> batch,
        CancellationToken ct
    )
    {
        // The broker delivers the messages of a closed channel again.
        if (!channel.IsOpen)
        {
            throw new IOException(
                $"RabbitMQ has closed the channel: {channel.CloseReason?.ReplyText}"
            );
        }

        // Nothing may come between storing and acknowledging, or messages without an id would run twice.
        var oversized = await inbox.StoreAsync(batch.ConvertAll(one => one.Message), ct);
        if (oversized.Count == 0)
        {
            await channel.BasicAckAsync(batch[^1].Tag, multiple: true, CancellationToken.None);
            return;
        }

        foreach (
            var (index, delivery) in batch.Index().OrderBy(one => oversized.Contains(one.Index))
        )
        {
            await (
                oversized.Contains(index)
                    ? SetAsideAsync(connection, channel, delivery, ct)
                    : Task.CompletedTask
            );
            await channel.BasicAckAsync(delivery.Tag, multiple: false, CancellationToken.None);
        }
    }

    /// <summary>Moves a message that is too large for the node to a queue of its own.</summary>
    private async Task SetAsideAsync(
        IConnection connection,
        IChannel channel,
        Delivery delivery,
        CancellationToken ct
    )
    {
        var name = queue + OversizedSuffix;
        var properties = new BasicProperties(delivery.Properties)
        {
            Persistent = true,
            Expiration = null,
            UserId = null,
            Headers = delivery
                .Properties.Headers?.Where(one => one.Key is not ("CC" or "BCC"))
                .ToDictionary(),
        };
        if (!await ExistsAsync(connection, one => one.QueueDeclarePassiveAsync(name, ct), ct))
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

        await channel.BasicPublishAsync("", name, true, properties, delivery.Message.Payload, ct);
    }

    private sealed record Delivery(
        ulong Tag,
        ConnectorMessage Message,
        IReadOnlyBasicProperties Properties
    );
}
