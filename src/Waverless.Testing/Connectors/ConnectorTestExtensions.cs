using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Connectors;
using Waverless.Kv;

namespace Waverless.Testing;

/// <summary>Stands in for brokers. A test host runs no source, and creates no sink.</summary>
public static class ConnectorTestExtensions
{
    /// <summary>Stores a message as if a source had received it. Does not wait for its function.</summary>
    /// <param name="host">The test host.</param>
    /// <param name="source">Name of the source, such as <c>rabbitmq:orders</c>.</param>
    /// <param name="message">The message.</param>
    /// <param name="ct">Cancels the wait while the backlog is full.</param>
    /// <exception cref="ArgumentException">The source is unknown, or the message is too large.</exception>
    /// <exception cref="InvalidOperationException">The source's function is not deployed.</exception>
    public static async Task DeliverAsync(
        this WaverlessTestHost host,
        string source,
        ConnectorMessage message,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(message);
        var inbox = new SourceInbox(Find(host, source, isSink: false), host.Services);
        if (inbox.FindObstacle() is { } obstacle)
        {
            throw new InvalidOperationException(obstacle);
        }

        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            message.Payload.Length,
            MessageLimits.PayloadBytesMax
        );
        await inbox.StoreAsync([message], ct).ConfigureAwait(false);
    }

    /// <summary>Returns the messages that a sink would have sent since the records were cleared.</summary>
    /// <param name="host">The test host.</param>
    /// <param name="function">Address of the sink's function.</param>
    /// <exception cref="ArgumentException">The function is not a sink.</exception>
    public static IReadOnlyList<ConnectorMessage> GetPublished(
        this WaverlessTestHost host,
        string function
    )
    {
        var sink = Find(host, function, isSink: true);
        return host.Services.GetRequiredService<TestSession>().Published.Of(sink);
    }

    private static Connector Find(WaverlessTestHost host, string name, bool isSink)
    {
        ArgumentNullException.ThrowIfNull(host);
        var known = host
            .Services.GetServices<Connector>()
            .Where(one => one.IsSink == isSink)
            .ToDictionary(one => isSink ? one.Function.ToString() : one.Name);
        return known.GetValueOrDefault(name)
            ?? throw new ArgumentException(
                $"The host has no {(isSink ? "sink" : "source")} '{name}'. It has "
                    + $"[{string.Join(", ", known.Keys)}]."
            );
    }
}
