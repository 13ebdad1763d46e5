using System.Diagnostics.CodeAnalysis;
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
    private readonly HashSet<string> _headers = new(StringComparer.OrdinalIgnoreCase);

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
        if (options is { IsRaw: true, HasTypes: true })
        {
            throw new ArgumentException(
                $"The queue '{queue}' has IsRaw and a message type. Remove one of them.",
                nameof(configure)
            );
        }

        if (options.Urns.Count > 0)
        {
            // MassTransit sends to a queue through an exchange with the same name.
            options.Bindings.Add((queue, "", ExchangeType.Fanout));
        }

        _waverless.AddMessageSource(
            $"rabbitmq:{queue}",
            function,
            _ => new QueueSource(Build(null), queue, options)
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
    ) => AddSink(function, exchange, routingKey, null, configure);

    /// <summary>Adds a function that publishes each of its messages in MassTransit's envelope.</summary>
    /// <typeparam name="T">A type with the namespace and the name that the consumers use.</typeparam>
    /// <param name="function">Address of the new function, as <c>app/function</c>.</param>
    /// <param name="exchange">
    /// An existing exchange, such as that of one endpoint. Null for the type's exchange, which is created.
    /// </param>
    /// <param name="configure">Sets retries and limits of the function. Null for the defaults.</param>
    /// <exception cref="ArgumentException">A name or the type is invalid.</exception>
    public RabbitMqBuilder PublishMassTransit<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.Interfaces)] T
    >(string function, string? exchange = null, Action<FunctionBuilder>? configure = null)
        where T : class
    {
        MassTransitNames.Validate(typeof(T));
        Type[] parents = [.. MassTransitNames.ParentsOf(typeof(T))];
        string[] exchanges = exchange is null
            ?
            [
                .. parents
                    .Where(MassTransitNames.HasExchange)
                    .Prepend(typeof(T))
                    .Select(MassTransitNames.ExchangeOf)
                    .Distinct(),
            ]
            : [];
        exchange ??= exchanges[0];
        ArgumentException.ThrowIfNullOrEmpty(exchange);
        var writer = new MassTransitFormat(
            [.. parents.Prepend(typeof(T)).Select(MassTransitNames.UrnOf)],
            exchanges
        );
        return AddSink(function, exchange, "", writer, configure);
    }

    /// <summary>Adds a function that publishes in MassTransit's envelope, without a .NET type.</summary>
    /// <param name="function">Address of the new function, as <c>app/function</c>.</param>
    /// <param name="exchange">An existing exchange, such as <c>Sales:Order</c>.</param>
    /// <param name="urn">The type, such as <c>urn:message:Sales:Order</c>.</param>
    /// <param name="configure">Sets retries and limits of the function. Null for the defaults.</param>
    /// <exception cref="ArgumentException">A name or the type is invalid.</exception>
    public RabbitMqBuilder PublishMassTransitAs(
        string function,
        string exchange,
        string urn,
        Action<FunctionBuilder>? configure = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(exchange);
        MassTransitNames.Validate(urn);
        return AddSink(function, exchange, "", new MassTransitFormat([urn], []), configure);
    }

    /// <summary>Adds a function that publishes each of its messages as the data of a CloudEvent.</summary>
    /// <param name="function">Address of the new function, as <c>app/function</c>.</param>
    /// <param name="exchange">An existing exchange. Empty to send to the queue in the routing key.</param>
    /// <param name="routingKey">The routing key. The header <c>amqp-route-to</c> replaces it.</param>
    /// <param name="type">The attribute <c>type</c>, such as <c>com.example.order.placed</c>.</param>
    /// <param name="source">The attribute <c>source</c>, which is a URI such as <c>/shop</c>.</param>
    /// <param name="isBinary">Whether the attributes are headers, and not part of the body.</param>
    /// <param name="configure">Sets retries and limits of the function. Null for the defaults.</param>
    /// <exception cref="ArgumentException">A name or the type is invalid.</exception>
    public RabbitMqBuilder PublishCloudEvents(
        string function,
        string exchange,
        string routingKey,
        string type,
        string source,
        bool isBinary = false,
        Action<FunctionBuilder>? configure = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(type);
        return source is not "" && Uri.TryCreate(source, UriKind.RelativeOrAbsolute, out var uri)
            ? AddSink(
                function,
                exchange,
                routingKey,
                new CloudEventFormat(type, uri, isBinary),
                configure
            )
            : throw new ArgumentException(
                $"'{source}' is not a URI, such as '/shop'.",
                nameof(source)
            );
    }

    /// <summary>Declares the headers of work that are published besides the trace and the tenant.</summary>
    /// <param name="names">Names of headers, in any case.</param>
    /// <exception cref="ArgumentException">A header belongs to the broker or to the connector.</exception>
    public RabbitMqBuilder PublishHeaders(params string[] names)
    {
        ArgumentNullException.ThrowIfNull(names);
        foreach (var name in names)
        {
            ArgumentException.ThrowIfNullOrEmpty(name, nameof(names));
            if (MessageMapping.IsOfHop(name) || name.Contains('*'))
            {
                throw new ArgumentException(
                    $"'{name}' is reserved or a pattern; expected the name of a header of yours.",
                    nameof(names)
                );
            }

            _headers.Add(name);
        }

        return this;
    }

    private RabbitMqBuilder AddSink(
        string function,
        string exchange,
        string routingKey,
        IEnvelopeWriter? writer,
        Action<FunctionBuilder>? configure
    )
    {
        ValidateLength(exchange, nameof(exchange));
        ValidateLength(routingKey, nameof(routingKey));
        _waverless.AddMessageSink(
            $"rabbitmq:{(exchange is "" ? routingKey : exchange)}",
            function,
            _ => new ExchangeSink(Build(writer), exchange, routingKey),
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

    private Broker Build(IEnvelopeWriter? writer)
    {
        var mapping = new MessageMapping(TenantHeader, OrderingHeader)
        {
            Writer = writer,
            PublishedHeaders = _headers,
        };
        return Connection.AutomaticRecoveryEnabled
            ? throw new InvalidOperationException(
                "Waverless reconnects to RabbitMQ by itself. Do not set AutomaticRecoveryEnabled."
            )
            : new(Connection, mapping);
    }
}
