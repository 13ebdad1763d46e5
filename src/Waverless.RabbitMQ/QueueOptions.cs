using RabbitMQ.Client;

namespace Waverless.RabbitMQ;

/// <summary>Settings of a queue that starts a function.</summary>
public sealed class QueueOptions
{
    private const int PrefetchMax = ushort.MaxValue;

    /// <summary>Which messages run in the order of the queue.</summary>
    /// <remarks>With an order, only one host consumes at a time. All hosts can run the function.</remarks>
    /// <value>Default: <see cref="QueueOrder.None"/>.</value>
    public QueueOrder Order
    {
        get;
        set =>
            field = Enum.IsDefined(value)
                ? value
                : throw new ArgumentOutOfRangeException(nameof(value));
    }

    /// <summary>Number of messages that a host receives before storing them, from 1 to 65,535.</summary>
    /// <value>Default: 500.</value>
    public int Prefetch
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 1);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, PrefetchMax);
            field = value;
        }
    } = 500;

    /// <summary>The lowest AMQP priority that runs with high priority.</summary>
    /// <value>Default: 5.</value>
    public byte HighPriorityMin { get; set; } = 5;

    /// <summary>The arguments with which a missing queue is created.</summary>
    /// <remarks>With an <see cref="Order"/>, an existing queue must have these arguments too.</remarks>
    /// <value>Default: a quorum queue that never discards a message after repeated deliveries.</value>
    public IDictionary<string, object?> Arguments { get; } =
        new Dictionary<string, object?> { ["x-queue-type"] = "quorum", ["x-delivery-limit"] = -1 };

    /// <summary>Whether the function receives each body unchanged, with any type and encoding.</summary>
    /// <value>Default: false.</value>
    public bool IsRaw { get; set; }

    internal List<(string Exchange, string RoutingKey, string Type)> Bindings { get; } = [];

    internal HashSet<string> Urns { get; } = [];

    internal HashSet<string> EventTypes { get; } = [];

    internal bool HasTypes => Urns.Count + EventTypes.Count > 0;

    /// <summary>Accepts a message type of MassTransit, and binds the queue to the type's exchange.</summary>
    /// <typeparam name="T">A type with the namespace and the name that the sender uses.</typeparam>
    /// <exception cref="ArgumentException">MassTransit would refuse the type.</exception>
    public QueueOptions FromMassTransit<T>()
        where T : class
    {
        MassTransitNames.Validate(typeof(T));
        return FromMassTransit(
            MassTransitNames.UrnOf(typeof(T)),
            MassTransitNames.ExchangeOf(typeof(T))
        );
    }

    /// <summary>Accepts a message type of MassTransit. Undeclared types become dead letters.</summary>
    /// <param name="urn">The type, such as <c>urn:message:Sales:Order</c>.</param>
    /// <param name="exchange">A fanout exchange to bind, such as <c>Sales:Order</c>. Null for none.</param>
    /// <exception cref="ArgumentException">A name is invalid.</exception>
    public QueueOptions FromMassTransit(string urn, string? exchange = null)
    {
        MassTransitNames.Validate(urn);
        Urns.Add(urn);
        if (exchange is not null)
        {
            ArgumentException.ThrowIfNullOrEmpty(exchange);
            Bindings.Add((exchange, "", ExchangeType.Fanout));
        }

        return this;
    }

    /// <summary>Accepts a type of CloudEvents. Undeclared types become dead letters.</summary>
    /// <param name="type">The attribute <c>type</c>, such as <c>com.example.order.placed</c>.</param>
    public QueueOptions FromCloudEvents(string type)
    {
        ArgumentException.ThrowIfNullOrEmpty(type);
        EventTypes.Add(type);
        return this;
    }

    /// <summary>Binds the queue to an exchange. A missing exchange is created as a topic exchange.</summary>
    /// <param name="exchange">Name of the exchange.</param>
    /// <param name="routingKey">A routing key, or a pattern such as <c>order.*</c>.</param>
    public QueueOptions Bind(string exchange, string routingKey)
    {
        ArgumentException.ThrowIfNullOrEmpty(exchange);
        ArgumentNullException.ThrowIfNull(routingKey);
        Bindings.Add((exchange, routingKey, ExchangeType.Topic));
        return this;
    }
}

/// <summary>Which messages of a queue run one at a time, in the order of the queue.</summary>
public enum QueueOrder
{
    /// <summary>Messages run in parallel.</summary>
    None,

    /// <summary>Messages with the same ordering header. Messages without the header share one key.</summary>
    Header,

    /// <summary>Messages with the same routing key.</summary>
    RoutingKey,
}
