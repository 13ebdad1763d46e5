using System.Buffers;
using System.Runtime.InteropServices;
using Waverless.Binary;
using Waverless.Invocations;
using static Waverless.Splitting.ShuffleFile;

namespace Waverless.Splitting;

/// <summary>Divides a response of any size into shares, and writes each byte once.</summary>
/// <remarks>
/// Each share has a buffer, which becomes a block when it is full. The blocks therefore depend only on the
/// lines, and not on the pieces in which the lines arrive. The methods throw the exceptions of the file.
/// </remarks>
internal sealed class ShuffleWriter : IDisposable
{
    /// <summary>Length of a key that arrives in pieces. A longer key fails the attempt.</summary>
    public const int KeyBytesMax = 64 << 20;

    private const int BufferedBytes = 8 << 20;
    private const int NoShare = -1;

    private readonly string _name;
    private readonly Stream _file;
    private readonly int _blockBytes;
    private readonly int[] _buffered;
    private readonly List<Block>[] _blocks;
    private readonly ArrayBufferWriter<byte> _key = new();
    private byte[] _buffers;
    private long _offset;
    private int _share = NoShare;
    private bool _isComplete;

    public ShuffleWriter(string name, Stream file, int shares)
    {
        _name = name;
        _file = file;
        _blockBytes = Math.Min(BlockBytesMax, BufferedBytes / shares);
        _buffered = new int[shares];
        _blocks = [.. Enumerable.Range(0, shares).Select(_ => new List<Block>(1))];
        _buffers = ArrayPool<byte>.Shared.Rent(shares * _blockBytes);
    }

    /// <summary>Size of each share after <see cref="Complete"/>.</summary>
    public long[] ShareBytes =>
        Array.ConvertAll(_blocks, list => list.Sum(block => (long)block.Length));

    public void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_share == NoShare)
            {
                var end = bytes.IndexOfAny((byte)'\t', (byte)'\n');
                if (end < 0)
                {
                    ExtendKey(bytes);
                    return;
                }

                BeginLine(bytes[..end], hasValue: bytes[end] == '\t');
                bytes = bytes[end..];
            }

            var feed = bytes.IndexOf((byte)'\n');
            if (feed < 0)
            {
                Append(bytes);
                return;
            }

            Append(bytes[..(feed + 1)]);
            bytes = bytes[(feed + 1)..];
            _share = NoShare;
        }
    }

    /// <summary>Ends the last line, writes the rest and closes the file.</summary>
    public ShuffleFile Complete()
    {
        if (_share != NoShare || _key.WrittenCount > 0)
        {
            Write("\n"u8);
        }

        var length = 0;
        for (var share = 0; share < _buffered.Length; share++)
        {
            var rest = TakeBlock(share);
            rest.CopyTo(_buffers.AsSpan(length));
            length += rest.Length;
        }

        _file.Write(_buffers.AsSpan(0, length));
        var written = WriteIndex();
        _isComplete = true;
        _file.Dispose();
        return written;
    }

    /// <summary>Releases the buffers, and the disk space of a file that is not complete.</summary>
    public void Dispose()
    {
        if (_buffers.Length == 0)
        {
            return;
        }

        ArrayPool<byte>.Shared.Return(_buffers);
        _buffers = [];
        try
        {
            if (!_isComplete)
            {
                _file.SetLength(0);
            }
        }
        catch (IOException)
        {
            // The end of the run deletes the file.
        }

        _file.Dispose();
    }

    private void ExtendKey(ReadOnlySpan<byte> piece)
    {
        if (piece.Length > KeyBytesMax - _key.WrittenCount)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The response has more than {KeyBytesMax} bytes without a tab or a line feed; expected "
                    + "lines with a key, a tab and a value."
            );
        }

        _key.Write(piece);
    }

    private void BeginLine(ReadOnlySpan<byte> key, bool hasValue)
    {
        if (_key.WrittenCount > 0)
        {
            ExtendKey(key);
            key = _key.WrittenSpan;
            _key.ResetWrittenCount();
        }

        key = hasValue ? key : key.TrimEnd((byte)'\r');
        _share = Shuffle.ShareOf(key, _buffered.Length);
        Append(key);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        ref var buffered = ref _buffered[_share];
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, _blockBytes - buffered);
            bytes[..count].CopyTo(_buffers.AsSpan((_share * _blockBytes) + buffered));
            bytes = bytes[count..];
            buffered += count;
            if (buffered == _blockBytes)
            {
                _file.Write(TakeBlock(_share));
            }
        }
    }

    /// <summary>Returns the buffered bytes of a share, which the caller must write next.</summary>
    private ReadOnlySpan<byte> TakeBlock(int share)
    {
        var bytes = _buffers.AsSpan(share * _blockBytes, _buffered[share]);
        if (!bytes.IsEmpty)
        {
            _blocks[share].Add(new(_offset, bytes.Length, Crc32C.Of(bytes)));
            _offset += bytes.Length;
            _buffered[share] = 0;
        }

        return bytes;
    }

    private ShuffleFile WriteIndex()
    {
        var index = _blocks.SelectMany(list => list).ToList();
        var checksum = 0UL;
        foreach (var block in index)
        {
            checksum = FrozenHash.Mix(checksum ^ (((ulong)block.Length << 32) | block.Checksum));
        }

        var file = new ShuffleFile(_name, _offset + ((long)index.Count * Block.Bytes), checksum);
        foreach (var (share, list) in _blocks.Index())
        {
            var length = list.Count * Block.Bytes;
            index.Add(
                new(_offset, length, file.ChecksumOf(CollectionsMarshal.AsSpan(list), share))
            );
            _offset += length;
        }

        _file.Write(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(index)));
        return file;
    }
}
