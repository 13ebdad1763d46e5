using Waverless.Messaging;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Peers;

/// <summary>Result of connecting over one protocol. Either the link or the failure is set.</summary>
internal sealed record Dial(Link? Link, Exception? Failure)
{
    public TransportErrorCode Code =>
        (Failure as WireException)?.Code ?? TransportErrorCode.Unreachable;

    /// <summary>Whether the other node was reached, and one of the nodes rejected the other.</summary>
    public bool IsRejected =>
        Code
            is not (
                TransportErrorCode.Unreachable
                or TransportErrorCode.Stopped
                or TransportErrorCode.ConnectionLost
            );

    /// <summary>
    /// Whether a node that starts or stops can cause the failure. A connection that is closed during the
    /// handshake counts as not trusted, and has an I/O error as its cause.
    /// </summary>
    public bool MayBeRestarting => !IsRejected || Failure?.InnerException is IOException;

    /// <summary>The message of the failure, without a final period.</summary>
    public string? Message => Failure?.Message.TrimEnd('.');

    /// <summary>Closes the link, if there is one.</summary>
    public void Discard() =>
        Link?.End(Link.Error(TransportErrorCode.Unreachable, "the connection is not needed"));
}
