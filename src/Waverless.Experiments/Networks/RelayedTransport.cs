using Waverless.Messaging;

namespace Waverless.Experiments.Networks;

/// <summary>A transport that connects to relays instead of the other nodes.</summary>
/// <param name="inner">The transport that sends the messages.</param>
/// <param name="ports">Port of the relay for each node id.</param>
internal sealed class RelayedTransport(ITransport inner, IReadOnlyDictionary<uint, int> ports)
    : ITransport
{
    public string Name => inner.Name;

    public NodeAddress Local => inner.Local;

    public ValueTask ListenAsync(ITransportHandler handler, CancellationToken ct) =>
        inner.ListenAsync(handler, ct);

    public ValueTask<TransportReply> SendAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    ) => inner.SendAsync(Relayed(to), message, ct);

    public ValueTask<TransportError?> PostAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    ) => inner.PostAsync(Relayed(to), message, ct);

    public ValueTask<TransportStream> ConnectAsync(
        NodeAddress to,
        ushort kind,
        CancellationToken ct
    ) => inner.ConnectAsync(Relayed(to), kind, ct);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private NodeAddress Relayed(NodeAddress to) =>
        ports.TryGetValue(to.Id.Value, out var port) ? to with { Port = port } : to;
}
