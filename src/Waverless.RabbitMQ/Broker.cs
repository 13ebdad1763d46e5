using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Waverless.RabbitMQ;

/// <summary>The settings that all sources and sinks of a broker share.</summary>
internal sealed record Broker(ConnectionFactory Factory, MessageMapping Mapping)
{
    /// <summary>Options of a channel whose publications return when the broker has confirmed them.</summary>
    public static CreateChannelOptions Confirming { get; } =
        new(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);

    /// <summary>Options of a channel whose deliveries keep their order.</summary>
    public static CreateChannelOptions Consuming { get; } =
        new(false, false, consumerDispatchConcurrency: 1);

    /// <summary>Runs a passive declaration, which closes its channel if the name does not exist.</summary>
    public static async Task<bool> ExistsAsync(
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

    /// <summary>Closes a connection without waiting long for a broker that does not respond.</summary>
    public static async Task CloseAsync(IConnection connection)
    {
        await connection.AbortAsync(TimeSpan.FromSeconds(2));
        await connection.DisposeAsync();
    }

    /// <summary>Opens a connection for one user, because the broker blocks whole connections.</summary>
    /// <exception cref="IOException">The broker is unreachable, or has refused the credentials.</exception>
    public async Task<IConnection> ConnectAsync(string purpose, CancellationToken ct)
    {
        try
        {
            return await Factory.CreateConnectionAsync($"waverless {purpose}", ct);
        }
        catch (BrokerUnreachableException failure)
        {
            ct.ThrowIfCancellationRequested();
            throw new IOException(
                $"RabbitMQ at {Factory.HostName}:{Factory.Endpoint.Port} cannot be reached: "
                    + failure.GetBaseException().Message,
                failure
            );
        }
    }
}
