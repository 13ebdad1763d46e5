using System.Globalization;
using Waverless.Kv;
using Waverless.Storage.Native;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Keyspace of the RocksDB engine. Converts native errors to results or exceptions of the storage
/// API.
/// </summary>
internal sealed class RocksKeyspace(
    RocksDatabase database,
    string folder,
    DiskGuard? guard = null,
    RecentRecords? recent = null
) : IKeyspace
{
    private readonly RocksView _currentView = new(database, snapshot: null, recent);

    // Whether RocksDB itself has rejected the last write.
    private volatile bool _hasFailed;

    /// <summary>Frees the space of deleted records when the disk is full.</summary>
    public SpaceReclaimer Reclaimer { get; } = new(database);

    /// <inheritdoc />
    public bool WasNearlyFull => guard is { WasNearlyFull: true };

    /// <summary>Null if the store has no index.</summary>
    public IndexTails? Tails { get; set; }

    /// <inheritdoc />
    public int Get(ReadOnlySpan<byte> key, Span<byte> buffer) => _currentView.Get(key, buffer);

    /// <inheritdoc />
    public PinnedValue Pin(ReadOnlySpan<byte> key) => _currentView.Pin(key);

    /// <inheritdoc />
    public KeyCursor OpenCursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        _currentView.OpenCursor(from, to);

    /// <inheritdoc />
    public IKeyspaceView OpenSnapshot()
    {
        try
        {
            var openedAt = recent?.Clock ?? 0;
            return new RocksView(database, database.OpenSnapshot(), recent, openedAt);
        }
        catch (ObjectDisposedException e)
        {
            throw RocksView.Closed(e);
        }
    }

    /// <inheritdoc />
    public WriteOutcome Admit(RecordBatch batch) =>
        guard?.CheckWrite(batch.Bytes) is { } full
            ? UseReserve(
                full,
                (batch.MayUseReserve || SpaceReclaimer.IsDeletion(batch))
                    && guard.FitsReserve(batch.Bytes)
            )
            : WriteOutcome.Written;

    /// <inheritdoc />
    public WriteOutcome Probe()
    {
        var room = guard?.CheckAgain() is { } full
            ? UseReserve(full, guard.HasRoomForWork())
            : WriteOutcome.Written;
        if (!room.IsWritten || !_hasFailed)
        {
            return room;
        }

        // Only a write shows whether RocksDB has resumed. No record has this key.
        var batch = new RecordBatch();
        batch.Delete(sizeof(uint)).Clear();
        return WriteAdmitted(batch, sync: false, room);
    }

    /// <inheritdoc />
    public WriteOutcome Write(RecordBatch batch, bool sync)
    {
        var room = Admit(batch);
        return room.IsWritten ? WriteAdmitted(batch, sync, room) : room;
    }

    /// <inheritdoc />
    public WriteOutcome Sync()
    {
        try
        {
            database.SyncLog();
            return WriteOutcome.Written;
        }
        catch (Exception e) when (e is RocksDbException or ObjectDisposedException)
        {
            return new WriteOutcome(
                CommitStatus.Unknown,
                CommitRejection.StorageFailed,
                $"storage: syncing failed: {e.Message}"
            );
        }
    }

    private WriteOutcome UseReserve(string reason, bool isAllowed)
    {
        Reclaimer.Start();
        return isAllowed
            ? WriteOutcome.Written with
            {
                Reason = reason,
                HasUsedReserve = true,
            }
            : new WriteOutcome(CommitStatus.Rejected, CommitRejection.StorageFull, reason);
    }

    private WriteOutcome WriteAdmitted(RecordBatch batch, bool sync, WriteOutcome room)
    {
        RocksDbException? failure;
        var (tails, isWritten) = (Tails, false);
        tails?.BeginWrite(batch);
        recent?.BeginWrite(batch);
        try
        {
            failure = database.Write(batch.Encoded, sync);
            isWritten = failure is null;
        }
        catch (ObjectDisposedException)
        {
            return new WriteOutcome(
                CommitStatus.Rejected,
                CommitRejection.Closed,
                "the storage engine is closed"
            );
        }
        finally
        {
            recent?.EndWrite(batch, isWritten);
            tails?.EndWrite(batch, isWritten);
        }

        if (_hasFailed != (failure is not null))
        {
            _hasFailed = failure is not null;
        }

        if (failure is not null)
        {
            return Failure(failure);
        }

        if (WasNearlyFull)
        {
            Reclaimer.Track(batch);
        }

        if (room.HasUsedReserve)
        {
            Reclaimer.Start();
        }

        return room;
    }

    /// <inheritdoc />
    public TableLoad BeginLoad() =>
        new(database, TableLoad.FolderIn(folder), guard) { Recent = recent };

    /// <inheritdoc />
    public void Drop(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool wasVisible)
    {
        recent?.BeginWideWrite();
        try
        {
            if (!wasVisible || GetIntProperty("rocksdb.num-snapshots") == 0)
            {
                database.Tables.DropFiles(from, to);
            }
        }
        catch (Exception e) when (e is RocksDbException or ObjectDisposedException)
        {
            // Ignore the error. Later compactions free the space of the files that were not deleted.
        }
        finally
        {
            recent?.EndWideWrite();
        }
    }

    /// <inheritdoc />
    public void Purge(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        Reclaimer.Add(from, to);
        Reclaimer.Start();
    }

    /// <inheritdoc />
    public long ApproximateBytes(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        try
        {
            return database.ApproximateBytes(from, to);
        }
        catch (RocksDbException e)
        {
            throw RocksView.ReadFailure(e);
        }
        catch (ObjectDisposedException e)
        {
            throw RocksView.Closed(e);
        }
    }

    /// <inheritdoc />
    public Task Closed => database.Closed;

    /// <inheritdoc />
    public KeyspaceSizes GetSizes()
    {
        try
        {
            return new KeyspaceSizes(
                GetIntProperty("rocksdb.total-sst-files-size"),
                LogBytes(),
                GetIntProperty("rocksdb.cur-size-all-mem-tables"),
                GetIntProperty("rocksdb.is-write-stopped") != 0
            );
        }
        catch (ObjectDisposedException e)
        {
            throw RocksView.Closed(e);
        }
    }

    /// <inheritdoc />
    public void Dispose() => database.Dispose();

    /// <summary>
    /// Returns the size of the log files. A file that is deleted during the call counts as 0.
    /// </summary>
    private long LogBytes() =>
        new DirectoryInfo(folder)
            .EnumerateFiles("*.log")
            .Sum(static file => file.Exists ? file.Length : 0);

    private long GetIntProperty(string property) =>
        long.TryParse(
            database.Property(property),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : 0;

    /// <summary>
    /// Returns the outcome of a failed write. A write to a full disk has no effect, because its
    /// incomplete log record is never replayed. After any other error, the record may be complete, so
    /// the outcome is unknown until the store is reopened.
    /// </summary>
    private static WriteOutcome Failure(RocksDbException e) =>
        e.Kind is NativeErrorKind.OutOfSpace or NativeErrorKind.QuotaExceeded
            ? new WriteOutcome(
                CommitStatus.Rejected,
                CommitRejection.StorageFull,
                $"storage: the disk is full: {e.Message}. Free up space, or enlarge the disk"
            )
            {
                HasExceededQuota = e.Kind == NativeErrorKind.QuotaExceeded,
            }
            : new WriteOutcome(
                CommitStatus.Unknown,
                CommitRejection.StorageFailed,
                $"storage: writing failed: {e.Message}"
            );
}
