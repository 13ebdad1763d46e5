using Waverless.Messaging;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Streams;

/// <summary>
/// Data of a stream on a channel that can close and reset each direction separately.
/// </summary>
internal sealed class PlainBody(WireChannel channel) : IStreamBody
{
    private Task<int>? _pendingRead;

    public int HeadRoom => 0;

    /// <summary>
    /// Reads the available data. Cancelling a QUIC read aborts the stream's incoming direction, so
    /// the method first waits for data with a zero-byte read. Cancellation ends only that wait. The
    /// zero-byte read stays pending, and the next call reuses it.
    /// </summary>
    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken ct)
    {
        if (_pendingRead is null)
        {
            var arriving = channel.ReadAsync(Memory<byte>.Empty, CancellationToken.None);
            _pendingRead = arriving.IsCompletedSuccessfully ? null : arriving.AsTask();
        }

        if (_pendingRead is not null)
        {
            await _pendingRead.WaitAsync(ct);
            _pendingRead = null;
        }

        var read = await channel.ReadAsync(into, CancellationToken.None);
        channel.Traffic?.Received(read);
        return read;
    }

    public ValueTask WriteAsync(Memory<byte> headRoomAndBytes, CancellationToken ct)
    {
        channel.Traffic?.Sent(headRoomAndBytes.Length);
        return channel.WriteAsync(headRoomAndBytes, ct);
    }

    public ValueTask EndAsync() => channel.EndWritesAsync();

    public void Close(bool hasRead, bool hasWritten, TimeSpan patience) =>
        channel.Close(hasRead, hasWritten, patience);

    public void Abort(TransportErrorCode code) => channel.Abort(code);
}
