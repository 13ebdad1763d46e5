using System.Buffers.Binary;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Builds the change log record of one commit. Even an empty commit has a record, because recovery
/// reads the latest revision from the last record. Not thread-safe.
/// </summary>
/// <remarks>
/// A record contains the store time (8 bytes), followed by the changes. Each change has a kind, a
/// length-prefixed key and a value. Values longer than <see cref="ValueBytesMax"/> bytes are omitted.
/// The writer's name, if known, is encoded like a key.
/// </remarks>
internal sealed class ChangeRecord
{
    /// <summary>
    /// Maximum length in bytes of a value in the change log. For a longer value, the log contains
    /// only the key, and the value must be read from the store.
    /// </summary>
    public const int ValueBytesMax = 4096;

    internal const byte SetByReference = 2;
    internal const byte Expired = 3;
    internal const byte Writer = 4;
    internal const int TimeBytes = 8;
    private const int InitialBytes = 1024;
    private const int KeptBytesMax = 256 * 1024;

    private byte[] _buffer = new byte[InitialBytes];
    private int _length;
    private SpareBuffer _spare;

    /// <summary>The encoded record so far.</summary>
    public ReadOnlySpan<byte> Encoded => _buffer.AsSpan(0, _length);

    /// <summary>Starts a new record.</summary>
    public void Begin(long storeTimeMs)
    {
        if (_buffer.Length > KeptBytesMax)
        {
            _buffer = new byte[InitialBytes];
        }

        BinaryPrimitives.WriteInt64LittleEndian(_buffer, storeTimeMs);
        _length = TimeBytes;
    }

    /// <summary>Leaves a large buffer to the garbage collector.</summary>
    public void Release()
    {
        _length = 0;
        _spare.Release(ref _buffer);
    }

    /// <summary>Adds a change that set a key's value.</summary>
    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long deadlineMs = 0)
    {
        // The value of an index entry is not logged, because it is a copy of the entity's value.
        if (value.Length > ValueBytesMax || DerivedKeys.Contains(TenantKeys.Local(key)))
        {
            Append(SetByReference, key, 0);
            return;
        }

        Append((byte)KvChangeKind.Set, key, value.Length + Leb128.BytesMax);
        AppendBytes(value);
        SetDeadline(deadlineMs);
    }

    /// <summary>Adds the expiry time of the preceding value. Does nothing for 0.</summary>
    /// <remarks>
    /// Earlier versions reject unknown kinds, and use only the last writer. The time is therefore encoded as
    /// a writer that an empty writer follows.
    /// </remarks>
    private void SetDeadline(long deadlineMs)
    {
        if (deadlineMs != 0)
        {
            Span<byte> time = stackalloc byte[TimeBytes];
            BinaryPrimitives.WriteInt64LittleEndian(time, deadlineMs);
            SetWriter(time);
            SetWriter([]);
        }
    }

    /// <summary>Adds a write of a key without storing the value in the change log.</summary>
    public void SetWithoutValue(ReadOnlySpan<byte> key) => Append(SetByReference, key, 0);

    /// <summary>Adds the deletion of a key.</summary>
    public void Delete(ReadOnlySpan<byte> key) => Append((byte)KvChangeKind.Delete, key, 0);

    /// <summary>Adds the expiry of a key.</summary>
    public void Expire(ReadOnlySpan<byte> key) => Append(Expired, key, 0);

    /// <summary>Adds the name of the writer that made the changes.</summary>
    public void SetWriter(ReadOnlySpan<byte> writer) => Append(Writer, writer, 0);

    private void Append(byte kind, ReadOnlySpan<byte> key, int moreBytes)
    {
        var needed = _length + 1 + Leb128.BytesMax + key.Length + moreBytes;
        if (needed > _buffer.Length)
        {
            _spare.Grow(ref _buffer, _length, needed);
        }

        _buffer[_length++] = kind;
        AppendBytes(key);
    }

    private void AppendBytes(ReadOnlySpan<byte> bytes)
    {
        _length += Leb128.Write(_buffer.AsSpan(_length), (ulong)bytes.Length);
        bytes.CopyTo(_buffer.AsSpan(_length));
        _length += bytes.Length;
    }
}
