using Waverless.Cluster;

namespace Waverless.Messaging;

/// <summary>
/// Handles messages and streams from other nodes. The methods are called concurrently. A call that
/// completes asynchronously does not delay other calls.
/// </summary>
internal interface ITransportHandler
{
    /// <summary>
    /// Whether <see cref="OnRequestAsync"/> reads the body only until its first <c>await</c>. The
    /// transport then passes its own buffer instead of a copy.
    /// </summary>
    /// <value>Default: false.</value>
    bool ReadsRequestsAtOnce => false;

    /// <summary>Handles a request and returns the reply.</summary>
    /// <param name="from">The sender, whose identity was verified by the handshake.</param>
    /// <param name="message">
    /// The request. Its body is valid until the returned task has completed, or only until the
    /// method returns if <see cref="ReadsRequestsAtOnce"/> is true.
    /// </param>
    /// <param name="ct">
    /// Cancelled when the sender cancels the request or the timeout has passed. Do not use the
    /// token after the returned task has completed.
    /// </param>
    ValueTask<TransportReply> OnRequestAsync(
        NodeId from,
        TransportMessage message,
        CancellationToken ct
    );

    /// <summary>
    /// Handles a message that has no reply. Messages from the same node arrive in order, one at a
    /// time.
    /// </summary>
    /// <param name="from">The sender.</param>
    /// <param name="message">
    /// The message. Its body is valid until the returned task has completed.
    /// </param>
    ValueTask OnPostAsync(NodeId from, TransportMessage message);

    /// <summary>
    /// Handles a stream. The stream is closed when the returned task has completed.
    /// </summary>
    /// <param name="stream">The stream.</param>
    /// <param name="ct">Cancelled when the transport stops.</param>
    ValueTask OnStreamAsync(TransportStream stream, CancellationToken ct);
}
