using System.Text;
using RabbitMQ.Client;
using Waverless.Hosting;
using Waverless.Hosting.Connectors;
using Waverless.Runtime.Managed;

namespace Waverless.RabbitMQ;

/// <summary>Declares the queues and exchanges of one broker.</summary>
public sealed class RabbitMqBuilder
{
    private const int NameBytesMax = 255;

    private readonly IWaverlessBuilder _waverless;

    internal RabbitMqBuilder(IWaverlessBuilder waverless, ConnectionFactory connection)
    {
        (_waverless, Connection) = (waverless, connection);

        // A recovered channel would acknowledge the deliveries of its predecessor.
        connection.AutomaticRecoveryEnabled = false;
        connection.RequestedHeartbeat = TimeSpan.FromSeconds(10);
        connection.RequestedConnectionTimeout = TimeSpan.FromSeconds(5);
    }

    /// <summary>Settings of the connections, such as certificates. Leave automatic recovery off.</summary>
    public ConnectionFactory Connection { get; }

    /// <summary>The header with a message's tenant, in a host with tenants.</summary>
    /// <value>Default: <c>tenant-id</c>.</value>
    public string TenantHeader { get; set; } = "tenant-id";

    /// <summary>The header with a message's ordering key.</summary>
    /// <value>Default: <c>ordering-key</c>.</value>
    public string OrderingHeader { get; set; } = "ordering-key";

    /// <summary>Starts a function for each message of a queue, and creates the queue if needed.</summary>
    /// <param name="queue">Name of the queue. The source is named <c>rabbitmq:QUEUE</c>.</param>
    /// <param name="function">Address of a function of any runtime, as <c>app/function</c>.</param>
    /// <param name="configure">Sets order, bindings and arguments. Null for the defaults.</param>
    /// <exception cref="ArgumentException">A name or an option is invalid.</exception>
    public RabbitMqBuilder Consume(
        string queue,
        string function,
        Action<QueueOptions>? configure = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        ValidateLength(queue + QueueSource.OversizedSuffix, nameof(queue));
        var options = new QueueOptions();
        configure?.Invoke(options);
        _waverless.AddMessageSource(
            $"rabbitmq:{queue}",
            function,
            _ => new QueueSource(Build(), queue, options)
        );
        return this;
    }

    /// <summary>Adds a function that publishes each message that it receives.</summary>
    /// <param name="function">Address of the new function, as <c>app/function</c>.</param>
    /// <param name="exchange">An existing exchange. Empty to send to the queue in the routing key.</param>
    /// <param name="routingKey">The routing key. The header <c>amqp-route-to</c> replaces it.</param>
    /// <param name="configure">Sets retries and limits of the function. Null for the defaults.</param>
    /// <exception cref="ArgumentException">A name is invalid.</exception>
    public RabbitMqBuilder Publish(
        string function,
        string exchange,
        string routingKey,
        Action<FunctionBuilder>? configure = null
    )
    {
        ValidateLength(exchange, nameof(exchange));
        ValidateLength(routingKey, nameof(routingKey));
        _waverless.AddMessageSink(
            $"rabbitmq:{(exchange is "" ? routingKey : exchange)}",
            function,
            _ => new ExchangeSink(Build(), exchange, routingKey),
            configure
        );
        return this;
    }

    private static void ValidateLength(string name, string parameter)
    {
        ArgumentNullException.ThrowIfNull(name, parameter);
        if (Encoding.UTF8.GetByteCount(name) > NameBytesMax)
        {
            throw new ArgumentException(
                $"'{name}' is longer than {NameBytesMax} bytes.",
                parameter
            );
        }
    }

    private Broker Build() =>
        Connection.AutomaticRecoveryEnabled
            ? throw new InvalidOperationException(
                "Waverless reconnects to RabbitMQ by itself. Do not set AutomaticRecoveryEnabled."
            )
            : new(Connection, new(TenantHeader, OrderingHeader));
}
