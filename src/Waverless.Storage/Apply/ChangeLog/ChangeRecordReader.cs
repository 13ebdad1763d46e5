using System.Buffers.Binary;
using Waverless.Binary;
using Waverless.Kv;

namespace Waverless.Storage.Apply;

/// <summary>
/// Reads the changes in one change log record. Throws a <c>StorageException</c> if the record is
/// malformed.
/// </summary>
internal ref struct ChangeRecordReader(ReadOnlySpan<byte> record)
{
    private ReadOnlySpan<byte> _rest =
        record.Length >= ChangeRecord.TimeBytes
            ? record[ChangeRecord.TimeBytes..]
            : throw Malformed();

    /// <summary>Store time of the commit, in Unix milliseconds.</summary>
    public long StoreTimeMs { get; } = BinaryPrimitives.ReadInt64LittleEndian(record);

    /// <summary>Kind of the current change.</summary>
    public KvChangeKind Kind { get; private set; }

    /// <summary>Key of the current change.</summary>
    public ReadOnlySpan<byte> Key { get; private set; }

    /// <summary>Value that was set. Empty if the log does not contain the value.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>Expiry time of <see cref="Value"/>. 0 if the log contains none.</summary>
    public long DeadlineMs { get; private set; }

    /// <summary>Whether the log contains the value of the current change.</summary>
    public bool HasValue { get; private set; }

    /// <summary>
    /// Encoded <see cref="CommitWriter"/>, which identifies the invocation that made the changes.
    /// Empty if unknown. Set only after all changes are read.
    /// </summary>
    public ReadOnlySpan<byte> Writer { get; private set; }

    /// <summary>Moves to the next change. Returns false at the end of the record.</summary>
    public bool MoveNext()
    {
        if (!TryRead(out var kind, out var key))
        {
            return false;
        }

        if (kind == ChangeRecord.Writer)
        {
            Writer = key;
            return MoveNext();
        }

        Key = key;
        HasValue = kind == (byte)KvChangeKind.Set;
        Kind = kind switch
        {
            (byte)KvChangeKind.Delete => KvChangeKind.Delete,
            ChangeRecord.Expired => KvChangeKind.Expire,
            _ => KvChangeKind.Set,
        };
        Value = default;
        DeadlineMs = 0;
        if (HasValue)
        {
            if (!Leb128.TryReadBytes(ref _rest, out var value))
            {
                throw Malformed();
            }

            Value = value;
            const int End = 2 + ChangeRecord.TimeBytes;
            if (
                _rest is [ChangeRecord.Writer, ChangeRecord.TimeBytes, ..]
                && _rest.Length > End
                && _rest[End..] is [ChangeRecord.Writer, 0, .. var later]
            )
            {
                DeadlineMs = BinaryPrimitives.ReadInt64LittleEndian(_rest[2..]);
                _rest = later;
            }
        }

        return true;
    }

    private bool TryRead(out byte kind, out ReadOnlySpan<byte> key)
    {
        kind = 0;
        key = default;
        if (_rest.IsEmpty)
        {
            return false;
        }

        kind = _rest[0];
        _rest = _rest[1..];
        return kind <= ChangeRecord.Writer && Leb128.TryReadBytes(ref _rest, out key)
            ? true
            : throw Malformed();
    }

    private static StorageException Malformed() =>
        new(StorageError.Corrupted, "storage: a record of the change log is malformed");
}
