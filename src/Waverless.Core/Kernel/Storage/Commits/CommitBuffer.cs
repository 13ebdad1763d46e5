using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Waverless.Binary;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>Encodes the operations of a <see cref="Commit"/>, and counts them.</summary>
/// <remarks>
/// Layout, little-endian, with sizes in bytes: version (1), flags (1), reserved (2), operation
/// count (4), client (8), sequence (8), store time in Unix milliseconds (8), catalog version (8),
/// and then the operations. Each operation consists of a <see cref="CommitTag"/> byte and its
/// fields. The high bit of that byte marks a key of the system area. Numbers are encoded as LEB128,
/// and byte strings have their length as a prefix.
/// </remarks>
internal struct CommitBuffer
{
    // Maximum size of a buffer that is kept for reuse. A commit with the largest allowed value fits
    // within this size. Allocating a new buffer for each such commit would cause full garbage
    // collections.
    private const int KeptBytesMax = (1024 + 256) * 1024;

    // Room for the small fields after a large value, so that they do not double the buffer. A further
    // 1/64 of the size is for the events of the value.
    private const int SpareBytes = 32;

    private byte[] _bytes;
    private CommitMark _mark = new() { Length = Commit.HeaderBytes };

    public CommitBuffer()
        : this(new byte[256]) { }

    public CommitBuffer(byte[] memory)
    {
        _bytes = memory;
        Encoded.Clear();
        _bytes[0] = Commit.Version;
    }

    [UnscopedRef]
    public readonly ref readonly CommitMark Mark => ref _mark;

    public readonly Span<byte> Encoded => _bytes.AsSpan(0, _mark.Length);

    public readonly CommandId CommandId
    {
        get => new(ReadHeader(8), ReadHeader(16));
        set
        {
            WriteHeader(8, value.Client);
            WriteHeader(16, value.Sequence);
        }
    }

    public readonly long StoreTimeMs
    {
        get => (long)ReadHeader(24);
        set => WriteHeader(24, (ulong)value);
    }

    /// <summary>Returns a part of <see cref="Encoded"/>. Valid until operations are removed.</summary>
    /// <remarks>The part is copied if the buffer has grown since the part was read.</remarks>
    public readonly ReadOnlyMemory<byte> MemoryOf(ReadOnlySpan<byte> part) =>
        Encoded.Overlaps(part, out var at) ? _bytes.AsMemory(at, part.Length) : part.ToArray();

    public readonly void SetCatalogVersion(ulong version) => WriteHeader(32, version);

    /// <summary>Loads an encoded commit. Returns null, or the error in the bytes.</summary>
    public string? Load(ReadOnlySpan<byte> encoded)
    {
        if (encoded.Length < Commit.HeaderBytes || encoded[0] != Commit.Version)
        {
            return $"commit: expected version {Commit.Version} and at least {Commit.HeaderBytes} bytes, "
                + $"got {encoded.Length} bytes";
        }

        var mark = new CommitMark { Length = encoded.Length };
        var claimed = BinaryPrimitives.ReadUInt32LittleEndian(encoded[4..]);
        var reader = new CommitReader(encoded[Commit.HeaderBytes..]);
        while (reader.TryRead(out var operation))
        {
            mark.Count(operation.Tag, operation.Area, operation.When);
            mark.HasTransfers |= operation is { Tag: CommitTag.Event, PeerApp.IsEmpty: false };
        }

        if (reader.Error is not null || claimed != (uint)mark.Operations)
        {
            return reader.Error
                ?? $"commit: header declares {claimed} operations, found {mark.Operations}";
        }

        (_bytes, _mark) = (encoded.ToArray(), mark);
        return null;
    }

    public void Clear()
    {
        _bytes = _bytes.Length > KeptBytesMax ? new byte[256] : _bytes;
        _mark = new() { Length = Commit.HeaderBytes };
        Encoded.Clear();
        _bytes[0] = Commit.Version;
    }

    public void ResetTo(in CommitMark mark)
    {
        _mark = mark;
        WriteCount();
    }

    public void Append(in CommitBuffer other)
    {
        Raw(other.Encoded[Commit.HeaderBytes..]);
        _mark.Count(other._mark);
        WriteCount();
    }

    /// <summary>Starts an operation. The caller appends its fields.</summary>
    [UnscopedRef]
    public ref CommitBuffer Begin(
        CommitTag tag,
        KeyArea area = KeyArea.Data,
        EventCondition when = EventCondition.Always
    )
    {
        _mark.Count(tag, area, when);
        WriteCount();
        return ref Byte(area == KeyArea.System ? (byte)((byte)tag | Commit.SystemBit) : (byte)tag);
    }

    /// <summary>Starts an operation that stores an event.</summary>
    [UnscopedRef]
    public ref CommitBuffer BeginEvent(
        CommitTag tag,
        EventCondition when,
        EventState state,
        byte priority,
        long dueMs,
        PartitionId? peer
    )
    {
        Begin(tag, KeyArea.Data, when).Byte((byte)when).Byte((byte)state).Byte(priority);
        Number((ulong)dueMs);
        if (peer is not { } partition)
        {
            return ref Byte(0);
        }

        _mark.HasTransfers |= tag == CommitTag.Event;
        var nameBytes = Encoding.UTF8.GetByteCount(partition.App);
        Encoding.UTF8.GetBytes(partition.App, Number((ulong)nameBytes).Advance(nameBytes));
        return ref Number((ulong)partition.Number);
    }

    /// <summary>Starts an operation that refers to a stored event.</summary>
    [UnscopedRef]
    public ref CommitBuffer BeginAt(
        CommitTag tag,
        scoped ReadOnlySpan<byte> function,
        EventState state,
        EventPosition position
    )
    {
        Begin(tag).Byte((byte)state).Byte(position.Priority).Number((ulong)position.DueMs);
        return ref Number(position.Revision).Number((ulong)position.Ordinal).Bytes(function);
    }

    [UnscopedRef]
    public ref CommitBuffer Once(EventOnce once) =>
        ref Bytes(once.Key.Span).Number((ulong)once.LifetimeMs).Bytes(once.Fingerprint.Span);

    [UnscopedRef]
    public ref CommitBuffer Byte(byte value)
    {
        Reserve(1);
        _bytes[_mark.Length++] = value;
        return ref this;
    }

    [UnscopedRef]
    public ref CommitBuffer Number(ulong value)
    {
        Reserve(Leb128.BytesMax);
        _mark.Length += Leb128.Write(_bytes.AsSpan(_mark.Length), value);
        return ref this;
    }

    [UnscopedRef]
    public ref CommitBuffer Bytes(scoped ReadOnlySpan<byte> bytes)
    {
        Number((ulong)bytes.Length).Raw(bytes);
        return ref this;
    }

    /// <summary>Appends bytes without their length.</summary>
    public void Raw(scoped ReadOnlySpan<byte> bytes) => bytes.CopyTo(Advance(bytes.Length));

    public void Record(EventRecord record)
    {
        var bytes = record.EncodedBytes;
        record.Encode(Number((ulong)bytes).Advance(bytes));
    }

    private Span<byte> Advance(int bytes)
    {
        Reserve(bytes);
        _mark.Length += bytes;
        return _bytes.AsSpan(_mark.Length - bytes, bytes);
    }

    private void Reserve(int bytes)
    {
        var needed = _mark.Length + bytes;
        if (needed > _bytes.Length)
        {
            Array.Resize(
                ref _bytes,
                Math.Max(needed + SpareBytes + (needed / 64), _bytes.Length * 2)
            );
        }
    }

    private readonly void WriteCount() =>
        BinaryPrimitives.WriteUInt32LittleEndian(_bytes.AsSpan(4), (uint)_mark.Operations);

    private readonly ulong ReadHeader(int offset) =>
        BinaryPrimitives.ReadUInt64LittleEndian(_bytes.AsSpan(offset));

    private readonly void WriteHeader(int offset, ulong value) =>
        BinaryPrimitives.WriteUInt64LittleEndian(_bytes.AsSpan(offset), value);
}
