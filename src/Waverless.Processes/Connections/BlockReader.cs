using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;

namespace Waverless.Processes.Connections;

/// <summary>
/// Reads blocks from a socket. A block consists of a header and a body. The first four bytes of the
/// header contain the length of the body. Not thread-safe.
/// </summary>
internal sealed class BlockReader(Socket socket) : IDisposable
{
    private const int BufferBytes = 64 << 10;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
    private int _begin;
    private int _end;

    /// <summary>Maximum length of a block's body in bytes.</summary>
    public int BytesMax { get; set; } = FrameLimits.HelloBytesMax;

    /// <summary>
    /// Returns the next block, including its header, if the block has arrived completely.
    /// </summary>
    /// <param name="headerBytes">Length of the header, at least four bytes.</param>
    /// <param name="block">The block. Valid until the next call of the reader.</param>
    /// <exception cref="ProtocolException">The block is too long.</exception>
    public bool TryTake(int headerBytes, out ReadOnlySpan<byte> block)
    {
        block = default;
        var arrived = _buffer.AsSpan(_begin.._end);
        if (arrived.Length < headerBytes)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadUInt32BigEndian(arrived);
        if (length > BytesMax)
        {
            throw new ProtocolException(
                $"The process sent a frame of {length} bytes; expected at most {BytesMax}."
            );
        }

        var whole = headerBytes + (int)length;
        if (arrived.Length < whole)
        {
            MakeRoom(whole);
            return false;
        }

        _begin += whole;
        block = arrived[..whole];
        return true;
    }

    /// <summary>
    /// Waits for more data. Returns false if the other side has closed the connection.
    /// </summary>
    public async ValueTask<bool> FillAsync(CancellationToken ct)
    {
        MakeRoom(FrameLimits.HeaderBytesMax);
        var count = await socket.ReceiveAsync(_buffer.AsMemory(_end), SocketFlags.None, ct);
        _end += count;
        return count > 0;
    }

    public void Dispose()
    {
        var buffer = Interlocked.Exchange(ref _buffer, []);
        if (buffer.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// Ensures that the buffer can hold a block of the given length, counted from the first unread byte.
    /// </summary>
    private void MakeRoom(int bytes)
    {
        if (_begin == _end)
        {
            _begin = _end = 0;
        }

        if (_buffer.Length - _begin >= bytes && _end < _buffer.Length)
        {
            return;
        }

        var arrived = _buffer.AsSpan(_begin.._end);
        var target = _buffer;
        if (bytes > _buffer.Length)
        {
            target = ArrayPool<byte>.Shared.Rent(bytes);
        }

        arrived.CopyTo(target);
        (_begin, _end) = (0, arrived.Length);
        if (target != _buffer)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = target;
        }
    }
}
