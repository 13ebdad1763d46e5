using Waverless.Cluster;

namespace Waverless.Messaging;

/// <summary>Describes a failed message or stream between nodes.</summary>
/// <param name="Code">The kind of failure.</param>
/// <param name="At">The node that detected the failure.</param>
/// <param name="Message">The error message, which contains the address.</param>
internal sealed record TransportError(TransportErrorCode Code, NodeId At, string Message)
{
    /// <summary>
    /// Whether the receiver may have started to handle the message. If true, repeat the message
    /// only if handling it twice does no harm.
    /// </summary>
    public bool MayHaveBegun =>
        Code
            is TransportErrorCode.ConnectionLost
                or TransportErrorCode.TimedOut
                or TransportErrorCode.Cancelled
                or TransportErrorCode.Malformed
                or TransportErrorCode.HandlerFailed;
}
