using System.Buffers.Binary;
using Waverless.Messaging;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Streams;

/// <summary>
/// Data of a stream on a channel that cannot close one direction separately. The data is sent in
/// chunks with a length prefix, and an empty chunk marks the end. The reader can therefore
/// distinguish a complete stream from a lost connection.
/// </summary>
internal sealed class ChunkedBody(WireChannel channel) : IStreamBody
{
    /// <summary>Maximum length of a chunk in bytes.</summary>
    public const int ChunkBytesMax = 1024 * 1024;

    private readonly byte[] _length = new byte[sizeof(uint)];
    private int _lengthRead;
    private int _remaining;
    private bool _hasEnded;

    public int HeadRoom => sizeof(uint);

    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken ct)
    {
        if (_hasEnded)
        {
            return 0;
        }

        if (_remaining == 0 && !await TryBeginAsync(ct))
        {
            return 0;
        }

        var read = await channel.ReadAsync(into[..Math.Min(into.Length, _remaining)], ct);
        if (read == 0)
        {
            throw Lost();
        }

        channel.Traffic?.Received(read);
        _remaining -= read;
        return read;
    }

    public ValueTask WriteAsync(Memory<byte> headRoomAndBytes, CancellationToken ct)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(
            headRoomAndBytes.Span,
            (uint)(headRoomAndBytes.Length - HeadRoom)
        );
        channel.Traffic?.Sent(headRoomAndBytes.Length);
        return channel.WriteAsync(headRoomAndBytes, ct);
    }

    public ValueTask EndAsync() =>
        channel.WriteAsync(new byte[sizeof(uint)], CancellationToken.None);

    public void Close(bool hasRead, bool hasWritten, TimeSpan patience) =>
        channel.Close(hasRead, hasWritten, patience);

    public void Abort(TransportErrorCode code) => channel.Abort(code);

    private async ValueTask<bool> TryBeginAsync(CancellationToken ct)
    {
        // A cancelled read may already have received part of the length.
        while (_lengthRead < _length.Length)
        {
            var read = await channel.ReadAsync(_length.AsMemory(_lengthRead), ct);
            _lengthRead += read > 0 ? read : throw Lost();
        }

        _lengthRead = 0;
        var length = BinaryPrimitives.ReadUInt32LittleEndian(_length);
        if (length > ChunkBytesMax)
        {
            throw new WireException(
                TransportErrorCode.Malformed,
                $"a chunk has {length} bytes; expected at most {ChunkBytesMax}"
            );
        }

        _remaining = (int)length;
        _hasEnded = length == 0;
        return !_hasEnded;
    }

    private static WireException Lost() =>
        new(
            TransportErrorCode.ConnectionLost,
            "the connection was closed before the end of the stream"
        );
}
