namespace Waverless.Transport;

/// <summary>
/// Limits of a transport. Unless stated otherwise, a call that exceeds a limit fails immediately
/// with a typed error.
/// </summary>
internal sealed record TransportLimits
{
    /// <summary>
    /// Maximum length in bytes of a sent or received message. Use a stream for more data.
    /// </summary>
    /// <value>Default: 17 MiB, which is enough for the largest batch of the store.</value>
    public int MessageBytesMax { get; init; } = 17 * 1024 * 1024;

    /// <summary>Maximum number of unanswered requests to or from one node.</summary>
    /// <value>Default: 4,096. Further requests fail with <c>Overloaded</c>.</value>
    public int PeerRequestsMax { get; init; } = 4096;

    /// <summary>
    /// Maximum total number of pending requests for all nodes. Sent and received requests are counted
    /// separately.
    /// </summary>
    /// <value>Default: 16,384. Further requests fail with <c>Overloaded</c>.</value>
    public int RequestsMax { get; init; } = 16384;

    /// <summary>Maximum number of bytes that wait to be sent to one node.</summary>
    /// <value>
    /// Default: 64 MiB. Further requests fail with <c>Overloaded</c>, and one-way messages wait.
    /// </value>
    public int PeerQueueBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Maximum number of open streams to or from one node.</summary>
    /// <value>Default: 1,024. Further streams fail with <c>Overloaded</c>.</value>
    public int PeerStreamsMax { get; init; } = 1024;

    /// <summary>Maximum number of connected nodes, in each direction.</summary>
    /// <value>Default: 1,024. Further connections fail with <c>Overloaded</c>.</value>
    public int PeersMax { get; init; } = 1024;

    /// <summary>Maximum number of incoming connections whose handshake has not completed.</summary>
    /// <value>
    /// Default: 64. Further connections wait (TCP), or are rejected and retried (QUIC).
    /// </value>
    public int HandshakesMax { get; init; } = 64;

    /// <summary>Maximum time for connecting to a node, including the handshake.</summary>
    /// <value>Default: 3 s. After that, the node counts as <c>Unreachable</c>.</value>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Timeout of requests that do not specify one.</summary>
    /// <value>Default: 30 s.</value>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Time after which a connection counts as lost if nothing arrives, not even a reply to a ping.
    /// </summary>
    /// <value>Default: 2 s.</value>
    public TimeSpan DeadAfter { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Time without received data after which a ping is sent. The upper limit lets a node leave a blocked
    /// QUIC connection before the membership protocol declares the other node failed.
    /// </summary>
    internal TimeSpan PingInterval =>
        TimeSpan.FromSeconds(Math.Min(DeadAfter.TotalSeconds / 4, 0.5));

    /// <summary>
    /// Delay after the first failed attempt to connect. It doubles with each further failure.
    /// </summary>
    /// <value>Default: 50 ms.</value>
    public TimeSpan BackoffFirst { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Maximum delay between attempts to connect.</summary>
    /// <value>Default: 2 s.</value>
    public TimeSpan BackoffLongest { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Number of request channels per node. A channel is used only while all channels before it are
    /// full.
    /// </summary>
    /// <value>Default: 2.</value>
    public int Lanes { get; init; } = 2;
}
