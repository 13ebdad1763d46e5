using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Publishes messages to an exchange, and waits for the broker's confirmations.</summary>
internal sealed class ExchangeSink(Broker broker, string exchange, string routingKey)
    : IMessageSink,
        IDisposable
{
    // A broker that lacks memory or disk space confirms nothing, which must not use the attempts.
    private static readonly TimeSpan ConfirmTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _disposed = new();
    private readonly Repetitions _repetitions = new(TimeProvider.System);
    private Task<Link>? _link;
    private volatile string? _alarm;

    public async ValueTask SendAsync(ConnectorMessage message, CancellationToken ct)
    {
        var key = message.Headers.GetValueOrDefault(MessageMapping.RouteTo) ?? routingKey;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(ConfirmTimeout);
        try
        {
            await _repetitions.RunAsync(
                message.Id,
                key,
                () => PublishAsync(message, key, timeout.Token)
            );
        }
        catch (PublishException returned) when (returned.IsReturn)
        {
            throw new InvalidOperationException(
                $"RabbitMQ has no queue for the routing key '{key}' in the exchange '{exchange}'. Bind or "
                    + "create a queue, and replay the message.",
                returned
            );
        }
        catch (OperationInterruptedException closed) when (IsRefusal(closed))
        {
            throw new InvalidOperationException(
                $"RabbitMQ has refused the message: {closed.ShutdownReason!.ReplyText}"
            );
        }
        catch (OperationCanceledException late) when (!ct.IsCancellationRequested)
        {
            throw new SinkUnavailableException("RabbitMQ has not responded in time.", late);
        }
        catch (Exception outage)
            when (outage is RabbitMQClientException or IOException or ObjectDisposedException)
        {
            throw new SinkUnavailableException(outage.Message, outage);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed.Cancel();
            _ = CloseAsync(_link);
        }
    }

    private static bool IsRefusal(OperationInterruptedException closed) =>
        closed.ShutdownReason?.ReplyCode
            is Constants.NotFound
                or Constants.AccessRefused
                or Constants.PreconditionFailed;

    private static async Task CloseAsync(Task<Link>? link)
    {
        if (link is not null)
        {
            await ((Task)link).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (link.IsCompletedSuccessfully)
            {
                await Broker.CloseAsync((await link).Connection);
            }
        }
    }

    /// <summary>Returns why a published message was not confirmed, or null.</summary>
    private async Task<string?> PublishAsync(
        ConnectorMessage message,
        string key,
        CancellationToken ct
    )
    {
        var properties = broker.Mapping.Write(message);
        DeliveryTerms.Write(message, properties);
        var body = broker.Mapping.Writer?.Wrap(message, properties) ?? message.Payload;
        var link = await OpenAsync().WaitAsync(ct);
        ct.ThrowIfCancellationRequested();
        if (_alarm is { } alarm)
        {
            // Each repetition would wait in the socket, and arrive after the alarm.
            throw new SinkUnavailableException($"RabbitMQ blocks publishers: {alarm}", null);
        }

        try
        {
            return await PublishOnAsync(link.Channel);
        }
        catch (OperationInterruptedException closed) when (IsRefusal(closed))
        {
            // A refusal fails all messages on the channel, but only its cause may use an attempt.
            link = await OpenAsync().WaitAsync(ct);
            await using var own = await link.Connection.CreateChannelAsync(Broker.Confirming, ct);
            return await PublishOnAsync(own);
        }

        async Task<string?> PublishOnAsync(IChannel channel)
        {
            try
            {
                await channel.BasicPublishAsync(
                    exchange,
                    key,
                    mandatory: true,
                    properties,
                    body,
                    ct
                );
                return null;
            }
            catch (PublishException rejected) when (!rejected.IsReturn)
            {
                return "A queue is full or unavailable. Empty or unbind that queue, because the other queues "
                    + $"for the routing key '{key}' get a copy of each repetition.";
            }
            catch (OperationCanceledException)
            {
                return "RabbitMQ has not confirmed a message in time.";
            }
        }
    }

    /// <summary>Returns the open channel. Concurrent senders share one attempt to open it.</summary>
    private Task<Link> OpenAsync()
    {
        lock (_gate)
        {
            if (
                _link
                is null
                    or { IsCompleted: true }
                    and not { IsCompletedSuccessfully: true, Result.Channel.IsOpen: true }
            )
            {
                _link = ConnectAsync(_link);
            }

            return _link;
        }
    }

    private async Task<Link> ConnectAsync(Task<Link>? earlier)
    {
        // Messages on channels of their own can still use the connection.
        if (
            earlier is { IsCompletedSuccessfully: true }
            && (await earlier).Connection is { IsOpen: true } open
        )
        {
            return await LinkAsync(open);
        }

        await CloseAsync(earlier);
        var connection = await broker.ConnectAsync($"to {exchange}/{routingKey}", _disposed.Token);
        _alarm = null;
        connection.ConnectionBlockedAsync += (_, blocked) =>
            Task.FromResult(_alarm = blocked.Reason);
        connection.ConnectionUnblockedAsync += (_, _) => Task.FromResult(_alarm = null);
        return await LinkAsync(connection);
    }

    private async Task<Link> LinkAsync(IConnection connection)
    {
        try
        {
            var channel = await connection.CreateChannelAsync(Broker.Confirming, _disposed.Token);
            await (
                broker.Mapping.Writer?.DeclareAsync(channel, _disposed.Token) ?? Task.CompletedTask
            );
            return new(connection, channel);
        }
        catch
        {
            await Broker.CloseAsync(connection);
            throw;
        }
    }

    private sealed record Link(IConnection Connection, IChannel Channel);
}
