using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;

namespace Waverless.Transport.Wires;

/// <summary>
/// A bidirectional byte channel to a node whose certificate has been checked: a QUIC stream or a
/// TLS connection. Supports one reader and one writer at a time.
/// </summary>
internal abstract class WireChannel
{
    /// <summary>Id of the other node, from its certificate.</summary>
    public abstract NodeId Peer { get; }

    /// <summary>Certificate of the other node.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>Counter for the transferred bytes. Null if they are not counted.</summary>
    public Traffic? Traffic { get; set; }

    /// <summary>
    /// Whether the protocol can close or reset the incoming and outgoing directions of the channel
    /// separately.
    /// </summary>
    public abstract bool CanHalfClose { get; }

    /// <summary>
    /// Reads the available data. Returns 0 if the other node has closed the channel.
    /// </summary>
    public abstract ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken ct);

    public abstract ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken ct);

    /// <summary>Completes the outgoing direction if the protocol supports it.</summary>
    public abstract ValueTask EndWritesAsync();

    /// <summary>
    /// Returns the error code for a failed read or write. If the other node has reset the channel,
    /// the result can be the error code that the other node sent.
    /// </summary>
    public virtual TransportErrorCode CodeOf(Exception failure) =>
        (failure as WireException)?.Code ?? TransportErrorCode.ConnectionLost;

    /// <summary>
    /// Aborts both directions and releases the channel. Never waits and never throws.
    /// </summary>
    public abstract void Abort(TransportErrorCode code);

    /// <summary>
    /// Closes the channel. Completed directions are closed normally, and others are reset. Never
    /// waits and never throws.
    /// </summary>
    /// <param name="hasRead">Whether the incoming direction was read to its end.</param>
    /// <param name="hasWritten">Whether the outgoing direction was completed.</param>
    /// <param name="patience">
    /// Maximum time that a TCP channel stays open in the background, so that written data can arrive.
    /// </param>
    public abstract void Close(bool hasRead, bool hasWritten, TimeSpan patience);

    /// <summary>
    /// Fills a buffer. Throws a <see cref="WireException"/> if the channel ends before the buffer
    /// is full.
    /// </summary>
    public async ValueTask ReadExactlyAsync(Memory<byte> into, CancellationToken ct)
    {
        while (!into.IsEmpty)
        {
            var read = await ReadAsync(into, ct);
            if (read == 0)
            {
                throw new WireException(
                    TransportErrorCode.ConnectionLost,
                    "the connection was closed"
                );
            }

            into = into[read..];
        }
    }
}
