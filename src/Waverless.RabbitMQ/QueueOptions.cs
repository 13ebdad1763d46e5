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

    /// <summary>The arguments with which a missing queue is created.</summary>
    /// <remarks>With an <see cref="Order"/>, an existing queue must have these arguments too.</remarks>
    /// <value>Default: a quorum queue that never discards a message after repeated deliveries.</value>
    public IDictionary<string, object?> Arguments { get; } =
        new Dictionary<string, object?> { ["x-queue-type"] = "quorum", ["x-delivery-limit"] = -1 };

    internal List<(string Exchange, string RoutingKey)> Bindings { get; } = [];

    /// <summary>Binds the queue to an exchange. A missing exchange is created as a topic exchange.</summary>
    /// <param name="exchange">Name of the exchange.</param>
    /// <param name="routingKey">A routing key, or a pattern such as <c>order.*</c>.</param>
    public QueueOptions Bind(string exchange, string routingKey)
    {
        ArgumentException.ThrowIfNullOrEmpty(exchange);
        ArgumentNullException.ThrowIfNull(routingKey);
        Bindings.Add((exchange, routingKey));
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
