using System.Text;
using System.Threading.Channels;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Consumes a queue, and acknowledges its messages after the node has stored them.</summary>
/// <remarks>
/// A quorum queue discards a message that was returned 20 times. While the node cannot store messages, they
/// therefore stay unacknowledged, and the source stores them before it ends for a pause or a stop.
/// </remarks>
internal sealed class QueueSource(Broker broker, string queue, QueueOptions options)
    : IMessageSource
{
    public const string OversizedSuffix = ".oversized";

    private const string StreamOffset = "x-stream-offset";

    public async Task RunAsync(SourceInbox inbox, CancellationToken ct)
    {
        var connection = await broker.ConnectAsync($"from {queue}", ct);
        try
        {
            await DeclareAsync(connection, ct);
            await RefuseStreamAsync(connection, inbox, ct);
            var channel = await connection.CreateChannelAsync(Broker.Consuming, ct);

            // The prefetch limit bounds this buffer.
            var buffer = Channel.CreateUnbounded<Delivery>(new() { SingleReader = true });
            var tag = await ConsumeAsync(channel, buffer, inbox, ct);
            inbox.ReportConnected();
            var oversized = new OversizedQueue(broker, queue + OversizedSuffix, channel, inbox);
            var storing = StoreAllAsync();

            await storing.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // After a cancellation, the next consumer of an ordered queue could overtake the buffer.
            if (!storing.IsCompleted && options.Order == QueueOrder.None)
            {
                await channel
                    .BasicCancelAsync(tag, cancellationToken: inbox.Aborted)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            else
            {
                buffer.Writer.TryComplete();
            }

            await storing;
            await oversized.Moved;

            async Task StoreAllAsync()
            {
                while (await buffer.Reader.WaitToReadAsync(inbox.Aborted))
                {
                    // The broker sends the other half of the prefetched messages during the commit.
                    List<Delivery> batch = [];
                    while (
                        batch.Count < (options.Prefetch + 1) / 2
                        && buffer.Reader.TryRead(out var next)
                    )
                    {
                        batch.Add(next);
                    }

                    await StoreAsync(channel, inbox, oversized, batch);
                }
            }
        }
        finally
        {
            await Broker.CloseAsync(connection);
        }
    }

    /// <summary>Probes the queue with an offset, which only a stream accepts.</summary>
    /// <exception cref="NotSupportedException">The queue is a stream.</exception>
    private async Task RefuseStreamAsync(
        IConnection connection,
        SourceInbox inbox,
        CancellationToken ct
    )
    {
        await using var probe = await connection.CreateChannelAsync(cancellationToken: ct);
        try
        {
            await SubscribeAsync(new AsyncDefaultBasicConsumer(probe), 1, "next", ct);
        }
        catch (OperationInterruptedException e)
            when (e.ShutdownReason?.ReplyCode == Constants.PreconditionFailed)
        {
            inbox.ReportProblem(null);
            return;
        }

        var problem =
            $"The queue '{queue}' is a stream, and is not consumed. Bind a quorum queue to the same "
            + "exchange, and consume that queue.";
        inbox.ReportProblem(problem);
        throw new NotSupportedException(problem);
    }

    private async Task<string> SubscribeAsync(
        AsyncDefaultBasicConsumer consumer,
        int prefetch,
        string? offset,
        CancellationToken ct
    )
    {
        var arguments = offset is null
            ? null
            : new Dictionary<string, object?> { [StreamOffset] = offset };
        await consumer.Channel.BasicQosAsync(0, (ushort)prefetch, global: false, ct);
        return await consumer.Channel.BasicConsumeAsync(
            queue,
            autoAck: false,
            "",
            arguments,
            consumer,
            ct
        );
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
            || !await Broker.ExistsAsync(
                connection,
                one => one.QueueDeclarePassiveAsync(queue, ct),
                ct
            )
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
                !await Broker.ExistsAsync(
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

    /// <summary>Starts filling the buffer, and returns the consumer's tag.</summary>
    private async Task<string> ConsumeAsync(
        IChannel channel,
        Channel<Delivery> buffer,
        SourceInbox inbox,
        CancellationToken ct
    )
    {
        var format = new QueueFormat(options, inbox.FindPayloadType()?.Type);
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, delivery) =>
        {
            var message = broker.Mapping.Read(delivery, format, inbox.HasTenants);
            message = DeliveryTerms.Read(message, delivery.BasicProperties, options);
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
        ct.ThrowIfCancellationRequested();
        return await SubscribeAsync(consumer, options.Prefetch, offset: null, inbox.Aborted);

        Task EndAsync(string reason)
        {
            buffer.Writer.TryComplete(
                ct.IsCancellationRequested
                    ? null
                    : new IOException($"RabbitMQ has ended the consumer: {reason}")
            );
            return Task.CompletedTask;
        }
    }

    private static async Task StoreAsync(
        IChannel channel,
        SourceInbox inbox,
        OversizedQueue oversized,
        List<Delivery> batch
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
        var refused = await inbox.StoreAsync(batch.ConvertAll(one => one.Message), inbox.Aborted);
        if (refused.Count == 0 && oversized.Moved.IsCompletedSuccessfully)
        {
            await channel.BasicAckAsync(batch[^1].Tag, multiple: true, CancellationToken.None);
            return;
        }

        foreach (var (index, delivery) in batch.Index())
        {
            if (refused.Contains(index))
            {
                oversized.Add(delivery);
            }
            else
            {
                await channel.BasicAckAsync(delivery.Tag, multiple: false, CancellationToken.None);
            }
        }
    }
}
