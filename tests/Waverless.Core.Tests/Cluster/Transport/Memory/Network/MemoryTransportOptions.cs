namespace Waverless.Messaging.Memory;

/// <summary>Limits of a node's transport on a <see cref="MemoryNetwork"/>.</summary>
internal sealed record MemoryTransportOptions
{
    /// <summary>Maximum size in bytes of a message or reply.</summary>
    public int MessageBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Maximum number of sent requests that wait for a reply. Further requests are rejected.
    /// </summary>
    public int RequestsMax { get; init; } = 10_000;

    /// <summary>
    /// Maximum number of received requests that are being handled. Further requests are rejected.
    /// </summary>
    public int ServedMax { get; init; } = 10_000;

    /// <summary>
    /// Maximum number of unhandled one-way messages to one node. Further messages wait.
    /// </summary>
    public int PostsMax { get; init; } = 1_024;

    /// <summary>Maximum number of open streams. Further streams are rejected.</summary>
    public int StreamsMax { get; init; } = 1_024;

    /// <summary>Maximum number of unread bytes on each side of a stream.</summary>
    public int StreamWindowBytes { get; init; } = 64 * 1024;

    /// <summary>Timeout of requests that specify none.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Timeout for opening a stream.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time after which a stream fails if the bytes sent on it are not delivered.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(10);
}
