using System.Buffers.Binary;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// A list of records that are written atomically. It is built in managed memory in the format of a
/// RocksDB write batch, so that writing it takes one native call. The format is 8 bytes for the
/// sequence number and 4 bytes for the count, then a tag and length-prefixed strings for each
/// record. Not thread-safe.
/// </summary>
internal sealed class RecordBatch
{
    private const int HeaderBytes = 12;
    private const int CountOffset = 8;
    private const int InitialBytes = 1024;
    private const int KeptBytesMax = (1024 + 256) * 1024;
    private const int RecordOverheadBytesMax = 11;

    private byte[] _buffer = new byte[InitialBytes];
    private int _length = HeaderBytes;
    private SpareBuffer _spare;

    /// <summary>Number of records.</summary>
    public int Count { get; private set; }

    /// <summary>Whether the batch can use the reserve of a full disk, whatever its records are.</summary>
    public bool MayUseReserve { get; set; }

    /// <summary>Size of the encoded batch in bytes.</summary>
    public int Bytes => _length;

    /// <summary>The encoded batch. Valid until the next change.</summary>
    public ReadOnlySpan<byte> Encoded => Memory.Span;

    /// <summary>The encoded batch. Valid until the next change.</summary>
    public ReadOnlyMemory<byte> Memory
    {
        get
        {
            BinaryPrimitives.WriteInt32LittleEndian(_buffer.AsSpan(CountOffset), Count);
            return _buffer.AsMemory(0, _length);
        }
    }

    /// <summary>Combines encoded batches into one batch, keeping the order of their records.</summary>
    public static ReadOnlyMemory<byte> Join(IReadOnlyList<ReadOnlyMemory<byte>> batches)
    {
        if (batches.Count == 1)
        {
            return batches[0];
        }

        var joined = new byte[HeaderBytes + batches.Sum(static one => one.Length - HeaderBytes)];
        var (length, count) = (HeaderBytes, 0u);
        foreach (var batch in batches)
        {
            batch.Span[HeaderBytes..].CopyTo(joined.AsSpan(length));
            length += batch.Length - HeaderBytes;
            count += CountOf(batch.Span);
        }

        BinaryPrimitives.WriteUInt32LittleEndian(joined.AsSpan(CountOffset), count);
        return joined;
    }

    /// <summary>Returns the number of records in an encoded batch.</summary>
    public static uint CountOf(ReadOnlySpan<byte> encoded) =>
        BinaryPrimitives.ReadUInt32LittleEndian(encoded[CountOffset..]);

    /// <summary>Removes all records. Keeps the buffer for reuse unless it is large.</summary>
    public void Clear()
    {
        if (_buffer.Length > KeptBytesMax)
        {
            _buffer = new byte[InitialBytes];
        }

        _length = HeaderBytes;
        Count = 0;
        MayUseReserve = false;
    }

    /// <summary>Removes all records, and leaves a large buffer to the garbage collector.</summary>
    public void Release()
    {
        Clear();
        _spare.Release(ref _buffer);
    }

    /// <summary>
    /// Adds a record to write. The caller must fill both spans before the next call.
    /// </summary>
    public Span<byte> Put(int keyBytes, int valueBytes, out Span<byte> value)
    {
        Begin(BatchTag.Put, keyBytes + valueBytes);
        var key = Append(keyBytes);
        value = Append(valueBytes);
        return key;
    }

    /// <summary>Adds a record to write.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        key.CopyTo(Put(key.Length, value.Length, out var to));
        value.CopyTo(to);
    }

    /// <summary>
    /// Adds a key to delete. The caller must fill the returned span before the next call.
    /// </summary>
    public Span<byte> Delete(int keyBytes)
    {
        Begin(BatchTag.Delete, keyBytes);
        return Append(keyBytes);
    }

    /// <summary>Adds all records of another batch.</summary>
    public void Add(RecordBatch other)
    {
        MayUseReserve = other.MayUseReserve && (MayUseReserve || Count == 0);
        var records = other.Encoded[HeaderBytes..];
        Reserve(records.Length);
        records.CopyTo(_buffer.AsSpan(_length));
        _length += records.Length;
        Count += other.Count;
    }

    /// <summary>Adds a deletion of all keys in [from, to).</summary>
    public void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        Begin(BatchTag.DeleteRange, from.Length + to.Length);
        from.CopyTo(Append(from.Length));
        to.CopyTo(Append(to.Length));
    }

    /// <summary>
    /// Returns a reader that starts at the record at an offset. 0 starts at the first record.
    /// </summary>
    public RecordBatchReader Read(int fromOffset = 0) =>
        new(_buffer.AsSpan(0, _length), Math.Max(fromOffset, HeaderBytes));

    /// <summary>Returns a reader for an encoded batch.</summary>
    public static RecordBatchReader Read(ReadOnlySpan<byte> encoded) => new(encoded, HeaderBytes);

    private void Begin(BatchTag kind, int payloadBytes)
    {
        Reserve(payloadBytes + RecordOverheadBytesMax);
        _buffer[_length++] = (byte)kind;
        Count++;
    }

    private void Reserve(int bytes)
    {
        var needed = _length + bytes;
        if (needed > _buffer.Length)
        {
            _spare.Grow(ref _buffer, _length, needed);
        }
    }

    private Span<byte> Append(int bytes)
    {
        var left = (uint)bytes;
        while (left >= 0x80)
        {
            _buffer[_length++] = (byte)(left | 0x80);
            left >>= 7;
        }

        _buffer[_length++] = (byte)left;
        var span = _buffer.AsSpan(_length, bytes);
        _length += bytes;
        return span;
    }
}
