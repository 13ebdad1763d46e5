using System.Buffers;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Logs;
using Waverless.Storage.Objects;
using Waverless.Storage.Relocation;

namespace Waverless.Storage.Engine;

/// <summary>Reads keys and events from the partitions of an engine, until the engine is closed.</summary>
internal sealed class EngineReader(
    EngineContext context,
    PartitionDirectory directory,
    LoggedPartitions? logged
)
{
    private volatile bool _closed;

    public bool IsClosed => _closed;

    public void Close() => _closed = true;

    /// <summary>See <see cref="IRepartitionable.GenerationOf"/>.</summary>
    public long GenerationOf(PartitionId p) => directory.Find(p)?.Generation ?? AppGeneration.None;

    /// <summary>Returns a partition and creates it if it does not exist.</summary>
    public async ValueTask<Partition> OpenAsync(PartitionId p)
    {
        if (logged is not null)
        {
            return directory.Find(p) ?? await logged.OpenAsync(p);
        }

        return directory.Open(p, out var refusal)
            ?? throw new StorageException(StorageError.Failed, refusal.Reason ?? "storage: failed");
    }

    public void ThrowIfClosed()
    {
        if (_closed)
        {
            throw new StorageException(StorageError.Closed, "storage: the engine is closed");
        }
    }

    /// <summary>See <see cref="IStorageEngine.GetAsync"/>.</summary>
    public ValueTask<KvRead> GetAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        var partition = directory.Find(p);
        if (
            _closed
            || partition is null
            || NeedsSnapshot(partition, key, how)
            || !partition.HasReached(how)
        )
        {
            return GetSlowAsync(p, key, how, into, ct);
        }

        return new(Get(p, partition, key, how, into));
    }

    /// <summary>See <see cref="IStorageEngine.ScanAsync"/>.</summary>
    public async ValueTask<KvPage> ScanAsync(
        PartitionId p,
        KvRange range,
        ReadOptions how,
        CancellationToken ct
    )
    {
        ThrowIfClosed();
        if (await WaitForRevisionAsync(p, how, ct) is not { } partition)
        {
            context.ThrowIfStale();
            return new KvPage([], null);
        }

        if (how.Area == KeyArea.System && range.From.Span.StartsWith(SummaryScan.Prefix))
        {
            return ScanSummary(p, partition, range, how);
        }

        var fence = partition.Fence;
        if (fence is { IsMoving: true } || SnapshotChunks.MayBeIn(range, how.Area))
        {
            return await MovingReads.ScanAsync(SnapshotAsync(p, how, ct), range, how.Area);
        }

        fence?.ThrowIfRejected(p);

        // A tail includes commits that the shared log has yet to confirm.
        var tail = RangeReader.ReadTail(
            context.Keyspace,
            partition.Keys,
            how.Area,
            range,
            context.Limits.Kv
        );
        if (
            tail is not null
            && partition.Queue?.GetUnconfirmed() is { } early
            && !await early.Task.OrCancelledAsync(ct)
        )
        {
            tail = null;
        }

        using var confirmed = partition.OpenConfirmed(how);
        var page =
            tail
            ?? RangeReader.Scan(
                confirmed ?? context.Keyspace,
                partition.Keys,
                how.Area,
                range,
                ReadTime.Of(context, partition),
                context.Limits.Kv
            );
        context.ThrowIfStale();
        ThrowIfDeleted(partition, how);
        return partition.Fence == fence ? page : await ScanAsync(p, range, how, ct);
    }

    /// <summary>See <see cref="IStorageEngine.SnapshotAsync"/>.</summary>
    public async ValueTask<IReadSnapshot> SnapshotAsync(
        PartitionId p,
        ReadOptions how,
        CancellationToken ct
    )
    {
        ThrowIfClosed();
        if (await WaitForRevisionAsync(p, how, ct) is not { } partition)
        {
            context.ThrowIfStale();
            return new EmptySnapshot();
        }

        // Read the revision number before opening the snapshot. The snapshot may contain newer
        // commits, but it must contain the commit with this revision.
        var number = partition.LastFor(how);
        var time = ReadTime.Of(context, partition).Frozen();
        var fence = partition.Fence;
        var chunks = new SnapshotChunks(context.Objects, partition.Keys);
        IKeyspaceView view;
        try
        {
            view = partition.OpenConfirmed(how) ?? context.Keyspace.OpenSnapshot();
        }
        catch
        {
            chunks.Dispose();
            throw;
        }

        var snapshot = new ReadSnapshot(
            view,
            chunks,
            partition.Keys,
            number,
            time,
            context.Limits.Kv
        )
        {
            Incarnation = partition.Identity.Incarnation,
        };
        try
        {
            context.ThrowIfStale();
            ThrowIfDeleted(partition, how);
            snapshot.Unconfirmed = partition.IsEarly(how)
                ? partition.Queue?.GetUnconfirmed()
                : null;
            if (fence is { IsMoving: true } || partition.Fence != fence)
            {
                snapshot.Hidden = HiddenRecords.In(view, partition.Keys, p);
            }
            else
            {
                fence?.ThrowIfRejected(p);
            }

            return snapshot;
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    /// <summary>See <see cref="IStorageEngine.ReadExpiringAsync"/>.</summary>
    public ValueTask<IReadOnlyList<ExpiringKey>> ReadExpiringAsync(
        PartitionId p,
        long fromMs,
        long untilMs,
        int limit
    )
    {
        ThrowIfClosed();
        if (directory.Find(p) is not { } partition)
        {
            return new((IReadOnlyList<ExpiringKey>)[]);
        }

        using var view = partition.Fence is { IsMoving: true }
            ? context.Keyspace.OpenSnapshot()
            : null;
        var hidden = view is null ? null : HiddenRecords.In(view, partition.Keys, p);
        return new(
            DeadlineReader.Read(
                view ?? context.Keyspace,
                partition.Keys,
                fromMs,
                untilMs,
                limit,
                ReadTime.Of(context, partition).Frozen(),
                hidden
            )
        );
    }

    /// <summary>See <see cref="IStorageEngine.ReadEventsAsync"/>.</summary>
    public async ValueTask<IReadOnlyList<StoredEvent>> ReadEventsAsync(
        PartitionId p,
        EventQuery query,
        EventPosition after,
        int limit
    )
    {
        await context.EventReads.EnterAsync(CancellationToken.None);
        try
        {
            ThrowIfClosed();
            if (directory.Find(p) is not { } partition)
            {
                return [];
            }

            using var confirmed = partition.OpenConfirmed(query.State);
            var reader = new EventReader(confirmed ?? context.Keyspace, partition.Keys);
            return reader.Read(query, after, limit);
        }
        finally
        {
            context.EventReads.Exit();
        }
    }

    /// <summary>See <see cref="IStorageEngine.ReadEventFunctionsAsync"/>.</summary>
    public ValueTask<IReadOnlyList<string>> ReadEventFunctionsAsync(PartitionId p, EventState state)
    {
        ThrowIfClosed();
        if (directory.Find(p) is not { } partition)
        {
            return new((IReadOnlyList<string>)[]);
        }

        using var confirmed = partition.OpenConfirmed(state);
        var reader = new EventReader(confirmed ?? context.Keyspace, partition.Keys);
        return new(reader.Functions(state));
    }

    /// <summary>See <see cref="IEarlyEvents.AnnouncesEarly"/>.</summary>
    public bool AnnouncesEarly => logged is not null;

    /// <summary>See <see cref="IEarlyEvents.SharesSyncs"/>.</summary>
    public bool SharesSyncs => context.Sync;

    /// <summary>See <see cref="IEarlyEvents.ConfirmAsync"/>.</summary>
    public ValueTask ConfirmAsync(PartitionId p, ulong revision, CancellationToken ct)
    {
        if (logged is null)
        {
            return default;
        }

        var partition =
            directory.Find(p)
            ?? throw new StorageException(
                StorageError.Unavailable,
                $"storage: this node no longer owns {p}"
            );
        var needed = revision == 0 ? partition.Queue?.Visible ?? 0 : revision;
        return partition.Progress.Last >= needed
            ? default
            : new ValueTask(WaitForRevisionAsync(p, new ReadOptions(needed), ct).AsTask());
    }

    private static bool NeedsSnapshot(Partition partition, KvKey key, in ReadOptions how) =>
        partition.Fence is { IsMoving: true }
        || (how.Area == KeyArea.System && BlobKeys.IsChunk(key.Span));

    // Follows the read, because the partition stores a generation before any data of that generation.
    private static void ThrowIfDeleted(Partition partition, in ReadOptions how)
    {
        if (AppGeneration.IsOutdated(how.Generation, partition.Generation))
        {
            throw new StorageException(
                StorageError.Unavailable,
                KvRejection.Removed(partition.Id.App)
            );
        }
    }

    // A repartitioning hides no status of a job, so the summary needs no hidden records.
    private KvPage ScanSummary(PartitionId p, Partition partition, KvRange range, ReadOptions how)
    {
        var page = partition.Jobs.Scan(
            range,
            () => partition.Queue?.OpenConfirmed() ?? context.Keyspace.OpenSnapshot(),
            ReadTime.Of(context, partition).NowMs,
            context.Limits.Kv
        );
        context.ThrowIfStale();
        ThrowIfDeleted(partition, how);
        partition.Fence?.ThrowIfRejected(p);
        return page;
    }

    private KvRead Get(
        PartitionId p,
        Partition partition,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into
    )
    {
        var time = ReadTime.Of(context, partition);
        var read =
            partition.Queue is { } queue && !partition.IsEarly(how)
                ? ValueReader.GetConfirmed(
                    context.Keyspace,
                    queue,
                    partition.Keys,
                    how.Area,
                    key.Span,
                    time,
                    into
                )
                : ValueReader.Get(context.Keyspace, partition.Keys, how.Area, key.Span, time, into);
        context.ThrowIfStale();
        ThrowIfDeleted(partition, how);
        partition.Fence?.ThrowIfRejected(p);
        return read;
    }

    private async ValueTask<KvRead> GetSlowAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        ThrowIfClosed();
        if (await WaitForRevisionAsync(p, how, ct) is { } partition)
        {
            return NeedsSnapshot(partition, key, how)
                ? await MovingReads.GetAsync(SnapshotAsync(p, how, ct), key, how.Area, into)
                : Get(p, partition, key, how, into);
        }

        context.ThrowIfStale();
        return KvRead.Absent;
    }

    /// <summary>
    /// Waits until a partition has reached the requested revision, and returns the partition. Null
    /// if it does not exist.
    /// </summary>
    private async ValueTask<Partition?> WaitForRevisionAsync(
        PartitionId p,
        ReadOptions how,
        CancellationToken ct
    )
    {
        var partition = directory.Find(p);
        if (how.AtLeast == 0)
        {
            return partition;
        }

        partition ??= await OpenAsync(p);
        while (!partition.HasReached(how))
        {
            await partition.Progress.WaitAboveAsync(how.AtLeast - 1, ct);
            ThrowIfClosed();

            if (partition.IsDeleted)
            {
                throw new StorageException(
                    StorageError.Unavailable,
                    $"storage: partition {p} was deleted before it reached revision {how.AtLeast}"
                );
            }
        }

        return partition;
    }
}

/// <summary>Snapshot of a partition that does not exist yet.</summary>
internal sealed class EmptySnapshot : IReadSnapshot
{
    /// <inheritdoc />
    public ulong Number => 0;

    /// <inheritdoc />
    public ValueTask<KvRead> GetAsync(
        KvKey key,
        KeyArea area,
        IBufferWriter<byte> into,
        CancellationToken ct
    ) => new(KvRead.Absent);

    /// <inheritdoc />
    public ValueTask<KvPage> ScanAsync(KvRange range, KeyArea area, CancellationToken ct) =>
        new(new KvPage([], null));

    /// <inheritdoc />
    public void Dispose()
    {
        // There is nothing to release.
    }
}
