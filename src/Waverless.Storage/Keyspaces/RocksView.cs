using Waverless.Kv;
using Waverless.Storage.Native;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Reads the current state or a snapshot of a RocksDB database. Converts native errors to
/// exceptions of the storage API.
/// </summary>
/// <param name="database">The database.</param>
/// <param name="snapshot">Null for the current state.</param>
/// <param name="recent">Null if all values are read from the database.</param>
/// <param name="openedAt">The clock of <paramref name="recent"/> before the snapshot was opened.</param>
internal sealed class RocksView(
    RocksDatabase database,
    RocksSnapshot? snapshot,
    RecentRecords? recent = null,
    long openedAt = 0
) : IKeyspaceView
{
    private long Since => snapshot is null ? recent!.Clock : openedAt;

    /// <inheritdoc />
    public int Get(ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        // Checkpoints and exports read each key once, so they do not fill the table.
        if (TableFor(key)?.TryFind(key, Since, out var value) == true)
        {
            using (value)
            {
                _ = value.Bytes.TryCopyTo(buffer);
                return value.IsFound ? value.Bytes.Length : -1;
            }
        }

        try
        {
            return database.Get(key, buffer, snapshot);
        }
        catch (RocksDbException e)
        {
            throw ReadFailure(e);
        }
        catch (ObjectDisposedException e)
        {
            throw Closed(e);
        }
    }

    /// <inheritdoc />
    public PinnedValue Pin(ReadOnlySpan<byte> key)
    {
        if (TableFor(key) is not { } table)
        {
            return PinStored(key);
        }

        var since = Since;
        if (!table.TryFind(key, since, out var value))
        {
            value = PinStored(key);
            table.Add(key, since, value);
        }

        return value;
    }

    /// <inheritdoc />
    public KeyCursor OpenCursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        try
        {
            return database.OpenCursor(from, to, snapshot);
        }
        catch (ObjectDisposedException e)
        {
            throw Closed(e);
        }
    }

    /// <inheritdoc />
    public void Dispose() => snapshot?.Dispose();

    /// <summary>Returns the exception for a failed read.</summary>
    public static StorageException ReadFailure(RocksDbException e) =>
        new(
            e.Kind == NativeErrorKind.Corrupt ? StorageError.Corrupted : StorageError.Failed,
            $"storage: reading failed: {e.Message}",
            e
        );

    /// <summary>Returns the exception for a call after the engine was closed.</summary>
    public static StorageException Closed(Exception e) =>
        new(StorageError.Closed, "storage: the engine is closed", e);

    private RecentRecords? TableFor(ReadOnlySpan<byte> key) =>
        RecentRecords.Covers(key) && !database.IsClosed ? recent : null;

    private PinnedValue PinStored(ReadOnlySpan<byte> key)
    {
        try
        {
            return database.Pin(key, snapshot);
        }
        catch (RocksDbException e)
        {
            throw ReadFailure(e);
        }
        catch (ObjectDisposedException e)
        {
            throw Closed(e);
        }
    }
}
