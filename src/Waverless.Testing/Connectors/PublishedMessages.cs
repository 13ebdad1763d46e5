using System.Collections.Concurrent;
using Waverless.Hosting.Connectors;

namespace Waverless.Testing;

/// <summary>Records the messages for the sinks of a test host. Thread-safe.</summary>
internal sealed class PublishedMessages : IConnectorReplacement
{
    private readonly ConcurrentQueue<(Connector Sink, ConnectorMessage Message)> _all = [];

    public void OnSent(Connector sink, ConnectorMessage message) =>
        _all.Enqueue((sink, message with { Payload = message.Payload.ToArray() }));

    public List<ConnectorMessage> Of(Connector sink) =>
        [.. _all.Where(one => one.Sink == sink).Select(one => one.Message)];

    public void Clear() => _all.Clear();
}
