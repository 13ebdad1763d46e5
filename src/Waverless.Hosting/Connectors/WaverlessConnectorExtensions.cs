using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting.Connectors;

/// <summary>Connects functions to other systems, such as brokers.</summary>
public static class WaverlessConnectorExtensions
{
    /// <summary>Starts a function for each message of a source.</summary>
    /// <remarks>
    /// A source acknowledges what the node has stored, so the host starts only with PostgreSQL or with
    /// <c>Waverless:Durability</c> set to <c>Disk</c>.
    /// </remarks>
    /// <param name="builder">The node's builder.</param>
    /// <param name="name">A unique name, such as <c>rabbitmq:orders</c>. It scopes the messages' ids.</param>
    /// <param name="function">Address of a function of any runtime, as <c>app/function</c>.</param>
    /// <param name="create">Creates the source. The host disposes it.</param>
    /// <exception cref="ArgumentException">The name is in use, or the address is invalid.</exception>
    public static IWaverlessBuilder AddMessageSource(
        this IWaverlessBuilder builder,
        string name,
        string function,
        Func<IServiceProvider, IMessageSource> create
    )
    {
        ArgumentNullException.ThrowIfNull(create);
        var source = Add(builder, name, function, isSink: false);
        builder.Services.AddKeyedSingleton(source, (services, _) => create(services));
        builder.Services.AddSingleton(new SourceTarget(source.Function));
        builder.Services.AddHostedService<SourceRunner>().KeepInTests();
        return builder;
    }

    /// <summary>Adds a function that passes its messages to a sink.</summary>
    /// <remarks>Other functions send to it like to any function, as part of their commit.</remarks>
    /// <param name="builder">The node's builder.</param>
    /// <param name="name">Names the destination, such as <c>rabbitmq:events</c>.</param>
    /// <param name="function">Address of the new function, as <c>app/function</c>.</param>
    /// <param name="create">Creates the sink for the first message. The host disposes it.</param>
    /// <param name="configure">Sets retries and limits of the function. Null for the defaults.</param>
    /// <exception cref="ArgumentException">The address is invalid or in use.</exception>
    public static IWaverlessBuilder AddMessageSink(
        this IWaverlessBuilder builder,
        string name,
        string function,
        Func<IServiceProvider, IMessageSink> create,
        Action<FunctionBuilder>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(create);
        var sink = Add(builder, name, function, isSink: true);
        builder.Services.AddKeyedSingleton(sink, (services, _) => create(services));
        builder.Services.AddKeyedSingleton(sink, (services, _) => new SinkFunction(sink, services));
        return builder.AddFunction(
            function,
            (FunctionContext context) =>
                context.Services.GetRequiredKeyedService<SinkFunction>(sink).RunAsync(context),
            // The function writes nothing, so its completion can wait for the partition's next commit.
            // Its payloads have no type that could name their sensitive fields.
            (
                settings =>
                    settings
                        .OnMessage()
                        .Commit(CommitMode.Immediate)
                        .Sensitive(FunctionManifest.WholePayload)
            ) + configure
        );
    }

    private static Connector Add(
        IWaverlessBuilder builder,
        string name,
        string function,
        bool isSink
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (!FunctionAddress.TryParse(function, out var address))
        {
            throw new ArgumentException(
                $"'{function}' is not the address of a function; expected 'app/function'.",
                nameof(function)
            );
        }

        var others = builder
            .Services.Where(service => service.ServiceType == typeof(Connector))
            .Select(service => service.ImplementationInstance as Connector);
        if (!isSink && others.Any(other => other is { IsSink: false } && other.Name == name))
        {
            throw new ArgumentException(
                $"The source '{name}' is declared twice. A source starts one function, which can send "
                    + "messages to others.",
                nameof(name)
            );
        }

        var connector = new Connector(name, address, isSink);
        builder.Services.AddSingleton(connector);
        return connector;
    }
}
