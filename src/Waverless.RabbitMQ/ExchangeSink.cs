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
    private Task<Link>? _link;

    public async ValueTask SendAsync(ConnectorMessage message, CancellationToken ct)
    {
        var key = message.Headers.GetValueOrDefault(MessageMapping.RouteTo) ?? routingKey;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(ConfirmTimeout);
        try
        {
            var link = await OpenAsync().WaitAsync(timeout.Token);
            var properties = broker.Mapping.Write(message);
            await link.Channel.BasicPublishAsync(
                exchange,
                key,
                mandatory: true,
                properties,
                broker.Mapping.Writer?.Wrap(message, properties) ?? message.Payload,
                timeout.Token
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
        catch (OperationInterruptedException closed)
            when (closed.ShutdownReason
                    is {
                        ReplyCode: Constants.NotFound
                            or Constants.AccessRefused
                            or Constants.PreconditionFailed
                    } reason
            )
        {
            throw new InvalidOperationException(
                $"RabbitMQ has refused the message: {reason.ReplyText}"
            );
        }
        catch (OperationCanceledException late) when (!ct.IsCancellationRequested)
        {
            throw new SinkUnavailableException(
                "RabbitMQ has not confirmed a message in time.",
                late
            );
        }
        catch (PublishException full)
        {
            throw new SinkUnavailableException("A queue is full or unavailable.", full);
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
        await CloseAsync(earlier);
        var connection = await broker.ConnectAsync($"to {exchange}/{routingKey}", _disposed.Token);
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
