using System.Net.Quic;
using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;
using Waverless.Messaging;

namespace Waverless.Transport.Wires;

/// <summary>Opens channels to a node as streams of one QUIC connection.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class QuicLink(
    QuicConnection connection,
    NodeId peer,
    X509Certificate2? certificate
) : IWireLink
{
    public async ValueTask<WireChannel> OpenAsync(CancellationToken ct)
    {
        try
        {
            var stream = await connection.OpenOutboundStreamAsync(QuicStreamType.Bidirectional, ct);
            return new QuicChannel(stream, peer) { Certificate = certificate };
        }
        catch (Exception e) when (e is QuicException or ObjectDisposedException)
        {
            var found = QuicErrors.ConnectFailure(e);
            throw found.Code == TransportErrorCode.NotTrusted
                ? found
                : new WireException(TransportErrorCode.ConnectionLost, e.Message, e);
        }
    }

    public void Abort() => Close(connection, TransportErrorCode.ConnectionLost);

    /// <summary>
    /// Closes a connection in the background, because closing waits for the other node, which may
    /// hang.
    /// </summary>
    public static void Close(QuicConnection connection, TransportErrorCode code)
    {
        _ = CloseAsync();

        async Task CloseAsync()
        {
            try
            {
                await connection.CloseAsync(QuicErrors.Number(code));
                await connection.DisposeAsync();
            }
            catch (Exception e) when (e is QuicException or ObjectDisposedException)
            {
                // Ignore the error. The other node has already closed the connection.
            }
        }
    }
}
