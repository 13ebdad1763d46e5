using Waverless.Messaging;

namespace Waverless.Transport.Wires;

/// <summary>Opens and accepts connections between nodes, over QUIC or over TCP with TLS.</summary>
internal interface IWire : IAsyncDisposable
{
    string Name { get; }

    /// <summary>
    /// Starts listening. Each channel from a trusted node is passed to a callback.
    /// </summary>
    /// <returns>Port on which the node listens.</returns>
    ValueTask<int> ListenAsync(Action<WireChannel> accept, CancellationToken ct);

    /// <summary>
    /// Prepares a link to the node <paramref name="to"/>. Connecting fails if the node at that
    /// address has a different id.
    /// </summary>
    /// <exception cref="WireException">The node cannot be reached or is not trusted.</exception>
    ValueTask<IWireLink> DialAsync(NodeAddress to, CancellationToken ct);
}
