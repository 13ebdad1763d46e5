namespace Waverless.Messaging;

/// <summary>
/// Sends messages and opens streams between the nodes of a cluster. Thread-safe. Network failures
/// are returned as results, and exceptions are only thrown for incorrect use. Connections are
/// opened on demand, kept open, and reopened with backoff. If a connection is lost, only messages
/// that are in transit on it are lost.
/// </summary>
internal interface ITransport : IAsyncDisposable
{
    /// <summary>The preferred protocol in lower case: <c>quic</c>, <c>tcp</c> or <c>memory</c>.</summary>
    string Name { get; }

    /// <summary>
    /// The address of this node. Other nodes can reach it after <see cref="ListenAsync"/>.
    /// </summary>
    NodeAddress Local { get; }

    /// <summary>Starts to accept connections. Call this once, before any other method.</summary>
    /// <param name="handler">Handles incoming messages and streams.</param>
    /// <param name="ct">Cancels the start.</param>
    /// <exception cref="IOException">The transport cannot listen on the address.</exception>
    ValueTask ListenAsync(ITransportHandler handler, CancellationToken ct);

    /// <summary>Sends a request and waits for the reply.</summary>
    /// <param name="to">The address of the receiver.</param>
    /// <param name="message">The request.</param>
    /// <param name="ct">Cancels the request and its handler on the receiver.</param>
    ValueTask<TransportReply> SendAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    );

    /// <summary>
    /// Sends a message that has no reply. Messages to the same node stay in order. Returns null if
    /// the message was passed to the connection, which does not guarantee that it arrives.
    /// </summary>
    /// <param name="to">The address of the receiver.</param>
    /// <param name="message">The message.</param>
    /// <param name="ct">Cancels the wait for free buffer space.</param>
    ValueTask<TransportError?> PostAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    );

    /// <summary>Opens a stream to another node.</summary>
    /// <param name="to">The address of the other node.</param>
    /// <param name="kind">The kind of the stream, which selects its handler.</param>
    /// <param name="ct">Cancels the attempt to open the stream.</param>
    /// <exception cref="TransportStreamException">
    /// The node cannot be reached, refuses the stream, or resets it immediately.
    /// </exception>
    ValueTask<TransportStream> ConnectAsync(NodeAddress to, ushort kind, CancellationToken ct);
}
