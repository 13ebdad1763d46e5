using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Waverless.Binary;

namespace Waverless.Storage.Recovery;

/// <summary>
/// Reads the complete records of one write-ahead log file of RocksDB and skips damaged ones. A file
/// consists of 32 KiB blocks, which contain fragments of records. A fragment has a checksum (4
/// bytes), a length (2 bytes), a type (1 byte) and data.
/// </summary>
internal sealed class LogReader(string path, bool keepsContent) : IDisposable
{
    private const int BlockBytes = 32 * 1024;
    private const int HeaderBytes = 7;
    private const int BatchHeadBytes = 12;
    private const uint MaskDelta = 0xa282ead8;
    private const byte Full = 1;
    private const byte First = 2;
    private const byte Last = 4;

    private readonly FileStream _file = new(
        path,
        FileMode.Open,
        FileAccess.Read,
        FileShare.ReadWrite | FileShare.Delete,
        bufferSize: 0,
        FileOptions.SequentialScan
    );

    private readonly byte[] _block = new byte[BlockBytes];
    private readonly List<byte> _content = [];
    private long _blockStart;
    private int _blockLength;
    private int _position;
    private bool _isInRecord;

    /// <summary>
    /// Offset of the first damage since the last complete record. Null if there is none.
    /// </summary>
    public long? DamagedAt { get; private set; }

    /// <summary>Sequence number of the first change in the record.</summary>
    public ulong Sequence { get; private set; }

    /// <summary>Number of changes in the record.</summary>
    public uint Count { get; private set; }

    /// <summary>Write batch of the record, or only its header if the content is not kept.</summary>
    public ReadOnlySpan<byte> Content => CollectionsMarshal.AsSpan(_content);

    /// <summary>Moves to the next complete record. Returns false at the end of the file.</summary>
    public bool MoveNext()
    {
        while (TryReadFragment(out var type, out var bytes))
        {
            if (type is Full or First)
            {
                MarkDamagedIf(_isInRecord);
                _content.Clear();
                _isInRecord = true;
            }
            else if (!_isInRecord)
            {
                continue;
            }

            Append(bytes);
            if (type is not (Full or Last))
            {
                continue;
            }

            _isInRecord = false;
            if (_content.Count >= BatchHeadBytes)
            {
                Sequence = BinaryPrimitives.ReadUInt64LittleEndian(Content);
                Count = BinaryPrimitives.ReadUInt32LittleEndian(Content[sizeof(ulong)..]);
                return true;
            }
        }

        return false;
    }

    /// <summary>Resets <see cref="DamagedAt"/> after the caller has processed it.</summary>
    public void ClearDamage() => DamagedAt = null;

    /// <inheritdoc />
    public void Dispose() => _file.Dispose();

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (!keepsContent)
        {
            bytes = bytes[..Math.Min(bytes.Length, Math.Max(0, BatchHeadBytes - _content.Count))];
        }

        _content.AddRange(bytes);
    }

    private bool TryReadFragment(out byte type, out ReadOnlySpan<byte> bytes)
    {
        while (true)
        {
            var rest = _block.AsSpan(_position, _blockLength - _position);
            if (rest.Length < HeaderBytes)
            {
                // A block may end with up to 6 zero bytes. A file that ends with an incomplete
                // header was truncated.
                MarkDamagedIf(rest.Length > 0 && _blockLength < BlockBytes);
                if (!ReadBlock())
                {
                    MarkDamagedIf(_isInRecord);
                    type = 0;
                    bytes = default;
                    return false;
                }

                continue;
            }

            var length = BinaryPrimitives.ReadUInt16LittleEndian(rest[4..]);
            type = rest[6];
            var end = _position + HeaderBytes + length;
            if (type is < Full or > Last || end > _blockLength)
            {
                // The fragment's header is damaged, so its length cannot be used to find the next
                // fragment. Skip to the next block, which always begins with a fragment.
                MarkDamagedIf(true);
                _isInRecord = false;
                _position = _blockLength;
                continue;
            }

            if (!HasValidChecksum(rest, length))
            {
                MarkDamagedIf(true);
                _isInRecord = false;
                _position = end;
                continue;
            }

            bytes = rest.Slice(HeaderBytes, length);
            _position = end;
            return true;
        }
    }

    private bool ReadBlock()
    {
        _blockStart += _blockLength;
        _position = 0;
        _blockLength = _file.ReadAtLeast(_block, BlockBytes, throwOnEndOfStream: false);
        return _blockLength > 0;
    }

    private void MarkDamagedIf(bool isDamaged)
    {
        if (isDamaged)
        {
            DamagedAt ??= _blockStart + _position;
        }
    }

    private static bool HasValidChecksum(ReadOnlySpan<byte> fragment, int length)
    {
        var crc = Crc32C.Of(fragment.Slice(HeaderBytes - 1, length + 1));
        var masked = ((crc >> 15) | (crc << 17)) + MaskDelta;
        return masked == BinaryPrimitives.ReadUInt32LittleEndian(fragment);
    }
}
