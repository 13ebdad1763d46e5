namespace Waverless.Messaging;

/// <summary>Specifies why a message or a stream failed.</summary>
internal enum TransportErrorCode
{
    /// <summary>No error.</summary>
    None = 0,

    /// <summary>The node could not be reached. The message was not handled.</summary>
    Unreachable = 1,

    /// <summary>
    /// The connection was lost after the message was sent. The message may have been handled.
    /// </summary>
    ConnectionLost = 2,

    /// <summary>No reply arrived within the timeout. The message may have been handled.</summary>
    TimedOut = 3,

    /// <summary>The caller's token was cancelled. The receiver was notified.</summary>
    Cancelled = 4,

    /// <summary>
    /// A limit of this node or of the receiver was reached. The message was not handled.
    /// </summary>
    Overloaded = 5,

    /// <summary>The message exceeds the maximum size. It was not sent.</summary>
    TooLarge = 6,

    /// <summary>The nodes have no protocol version in common.</summary>
    VersionMismatch = 7,

    /// <summary>
    /// The other side has no certificate of the cluster, or is not the expected node.
    /// </summary>
    NotTrusted = 8,

    /// <summary>The other side violated the protocol. The connection was closed.</summary>
    Malformed = 9,

    /// <summary>
    /// The receiver's handler failed, or there is no handler for this kind of message.
    /// </summary>
    HandlerFailed = 10,

    /// <summary>The transport has been stopped. The message was not sent.</summary>
    Stopped = 11,
}
