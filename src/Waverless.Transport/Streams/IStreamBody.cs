using Waverless.Messaging;

namespace Waverless.Transport.Streams;

/// <summary>
/// Reads and writes the data of a stream on a channel, and closes each direction.
/// </summary>
internal interface IStreamBody
{
    /// <summary>Number of bytes that must be reserved at the start of each write.</summary>
    int HeadRoom { get; }

    /// <summary>Reads the available data. Returns 0 if the other node has finished writing.</summary>
    /// <exception cref="Wires.WireException">
    /// The stream was reset, or the connection was lost.
    /// </exception>
    ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken ct);

    /// <summary>
    /// Writes data. The first <see cref="HeadRoom"/> bytes are reserved and will be overwritten.
    /// </summary>
    ValueTask WriteAsync(Memory<byte> headRoomAndBytes, CancellationToken ct);

    /// <summary>Completes the outgoing direction.</summary>
    ValueTask EndAsync();

    /// <summary>
    /// Closes the stream. Completed directions are closed normally, and others are reset.
    /// </summary>
    void Close(bool hasRead, bool hasWritten, TimeSpan patience);

    /// <summary>Aborts both directions. Never waits and never throws.</summary>
    void Abort(TransportErrorCode code);
}
