using System.Net.Security;
using System.Net.Sockets;
using Waverless.Cluster;
using Waverless.Messaging;

namespace Waverless.Transport.Wires;

/// <summary>A channel that is a separate TLS connection.</summary>
internal sealed class TcpChannel(Socket socket, SslStream tls, NodeId peer) : WireChannel
{
    private const int DrainBytes = 16 * 1024;

    private int _isAborted;

    public override NodeId Peer => peer;

    public override bool CanHalfClose => false;

    public override ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken ct) =>
        tls.ReadAsync(into, ct);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken ct) =>
        tls.WriteAsync(bytes, ct);

    public override ValueTask EndWritesAsync() => ValueTask.CompletedTask;

    public override void Abort(TransportErrorCode code)
    {
        if (Interlocked.Exchange(ref _isAborted, 1) == 0)
        {
            // Closing the socket ends running reads and writes. Skip the TLS shutdown message,
            // because sending it could block if the other node hangs.
            socket.Dispose();
        }
    }

    public override void Close(bool hasRead, bool hasWritten, TimeSpan patience)
    {
        if (hasRead || !hasWritten)
        {
            Abort(TransportErrorCode.None);
        }
        else
        {
            _ = DrainAsync(patience);
        }
    }

    /// <summary>
    /// Reads and discards remaining data before closing. Closing a TCP connection with unread data
    /// resets the connection, which loses any outgoing data still in transit.
    /// </summary>
    private async Task DrainAsync(TimeSpan patience)
    {
        using var stop = new CancellationTokenSource(patience);
        try
        {
            socket.Shutdown(SocketShutdown.Send);
            var rest = new byte[DrainBytes];
            while (await tls.ReadAsync(rest, stop.Token) > 0) { }
        }
        catch (Exception e)
            when (e
                    is IOException
                        or SocketException
                        or OperationCanceledException
                        or ObjectDisposedException
            )
        {
            // The time limit has passed, or the other node has reset the connection.
        }

        Abort(TransportErrorCode.None);
    }
}
