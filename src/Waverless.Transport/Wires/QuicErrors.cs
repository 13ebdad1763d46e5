using System.Net.Quic;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Waverless.Messaging;

namespace Waverless.Transport.Wires;

/// <summary>Converts QUIC errors to errors of the transport.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal static class QuicErrors
{
    /// <summary>First code of the range that QUIC reserves for TLS alerts.</summary>
    private const long FirstAlert = 0x100;
    private const long LastAlert = 0x1FF;

    /// <summary>Returns the application error code for closing streams and connections.</summary>
    public static long Number(TransportErrorCode code) => (long)code;

    /// <summary>
    /// Returns the code with which the other node reset a stream. <c>ConnectionLost</c> if there is
    /// none.
    /// </summary>
    public static TransportErrorCode CodeOf(Exception e) =>
        e is QuicException { QuicError: QuicError.StreamAborted, ApplicationErrorCode: { } number }
        && Enum.IsDefined((TransportErrorCode)number)
        && number != 0
            ? (TransportErrorCode)number
            : TransportErrorCode.ConnectionLost;

    /// <summary>
    /// Returns whether a handshake failed because the other node stopped it or could not be reached. Only
    /// the exception's message contains the TLS alert of a node that has stopped waiting.
    /// </summary>
    public static bool IsInterruption(Exception e) =>
        e is QuicException or SocketException or OperationCanceledException
        || e.Message.Contains("UserCanceled", StringComparison.Ordinal);

    /// <summary>
    /// Returns the exception for a failure before the connection was established.
    /// </summary>
    public static WireException ConnectFailure(Exception e) =>
        e switch
        {
            WireException wire => wire,
            AuthenticationException => new(TransportErrorCode.NotTrusted, e.Message, e),
            QuicException { TransportErrorCode: >= FirstAlert and <= LastAlert } => new(
                TransportErrorCode.NotTrusted,
                $"the TLS handshake failed: {e.Message}",
                e
            ),
            _ => new(TransportErrorCode.Unreachable, e.Message, e),
        };
}
