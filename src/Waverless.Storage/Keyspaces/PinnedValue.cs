using System.Runtime.CompilerServices;
using Waverless.Storage.Native;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// A stored value that is accessed in place, without a copy. Dispose the value after reading,
/// because it keeps the database open.
/// </summary>
internal readonly ref struct PinnedValue
{
    private readonly RocksDatabase? _database;
    private readonly nint _handle;
    private readonly ref int _readers;

    /// <summary>Creates a value in managed memory.</summary>
    public PinnedValue(ReadOnlySpan<byte> bytes)
    {
        Bytes = bytes;
        IsFound = true;
    }

    /// <summary>Counts a reader of bytes that their owner reuses when they have none.</summary>
    public PinnedValue(ReadOnlySpan<byte> bytes, ref int readers)
        : this(bytes)
    {
        _readers = ref readers;
        Interlocked.Increment(ref readers);
    }

    /// <summary>Wraps bytes that the database keeps in memory until this object is disposed.</summary>
    public PinnedValue(ReadOnlySpan<byte> bytes, RocksDatabase database, nint handle)
        : this(bytes) => (_database, _handle) = (database, handle);

    /// <summary>Whether the key exists.</summary>
    public bool IsFound { get; }

    /// <summary>The value. Must not be used after this object is disposed.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    public void Dispose()
    {
        _database?.Unpin(_handle);
        if (!Unsafe.IsNullRef(ref _readers))
        {
            Interlocked.Decrement(ref _readers);
        }
    }
}
