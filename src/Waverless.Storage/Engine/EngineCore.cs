using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.History;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Maintenance;
using Waverless.Storage.Integrity;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Logs;
using Waverless.Storage.Moves;
using Waverless.Storage.Objects;

namespace Waverless.Storage.Engine;

/// <summary>Implements the operations that all public storage engines share.</summary>
internal sealed class EngineCore
{
    /// <summary>Maximum time that closing waits for open snapshots.</summary>
    private static readonly TimeSpan CloseWaitMax = TimeSpan.FromSeconds(5);

    private readonly EngineContext _context;
    private readonly PartitionDirectory _directory;
    private readonly LoggedPartitions? _logged;
    private readonly Lock _secretGate = new();
    private byte[]? _secret;
    private int _watches;

    /// <summary>Opens the partitions of a keyspace.</summary>
    public EngineCore(EngineContext context)
    {
        _context = context;
        context.TriggersPaused = NodeRecord.Exists(context.Keyspace, NodeRecord.TriggersPaused);
        _directory = new PartitionDirectory(context);
        var kept = context.SharedLog?.Log.Replicas is null ? [] : KeptCopies.Take(context.Keyspace);
        _directory.Load(kept.Select(copy => copy.Number).ToHashSet());
        _logged = context.SharedLog is { } log
            ? new LoggedPartitions(context, _directory, log)
            : null;
        kept.ForEach(copy => _logged!.Replicas!.Add(copy));
        Reader = new EngineReader(context, _directory, _logged);
        Objects = new EngineObjects(context, _directory);
    }

    public EngineObjects Objects { get; }

    /// <summary>The plugins that declare the system records. Empty without a node.</summary>
    public Plugins Kinds
    {
        get;
        set => (field, _context.Indexes) = (value, value.Of<IRecordIndex>());
    } = new();

    public EngineReader Reader { get; }

    /// <inheritdoc cref="ILoggedEngine.Replicas"/>
    public IPartitionReplicas? Replicas => _logged?.Replicas;

    /// <summary>Health of the store, which determines whether it accepts writes.</summary>
    public StorageHealth Health => _context.Health;

    /// <inheritdoc cref="EngineContext.FindObstacle"/>
    public string? FindObstacle() => _context.FindObstacle();

    /// <summary>See <see cref="IStorageEngine.Incarnation"/>.</summary>
    public uint Incarnation => _context.Incarnation;

    /// <summary>Identity of the store.</summary>
    public StoreIdentity Identity => _context.Identity;

    /// <summary>See <see cref="IStoreIdentity.UseTimeBasedRevisions"/>.</summary>
    public void BeginRevisionsByTime() => _context.BeginsRevisionsByTime = true;

    /// <summary>Whether triggers are paused, so that no event may start a function.</summary>
    public bool TriggersPaused => _context.TriggersPaused;

    /// <summary>See <see cref="ITokenSecret.TokenSecret"/>.</summary>
    public ReadOnlyMemory<byte> TokenSecret
    {
        get
        {
            lock (_secretGate)
            {
                return _secret ??= NodeRecord.GetOrCreateSecret(_context.Keyspace);
            }
        }
    }

    /// <summary>Partitions that contain data or once contained data.</summary>
    public IReadOnlyCollection<PartitionId> Partitions => _directory.Ids;

    /// <inheritdoc cref="IPartitionIndex.FindPartitions"/>
    public List<PartitionId> PartitionsOf(string app) => _directory.IdsOf(app);

    /// <summary>Approximate size of all change logs in bytes.</summary>
    public long ChangeLogBytes =>
        _directory.All.Sum(partition => partition.Trimmer.EstimateBytes());

    /// <summary>See <see cref="IDeferredWork.Watches"/>.</summary>
    public int Watches => Volatile.Read(ref _watches);

    /// <summary>See <see cref="IDeferredWork.DeferredIn"/>.</summary>
    public DeferredCounts DeferredIn(PartitionId p) =>
        _directory.Find(p)?.Progress.Deferred ?? default;

    /// <summary>See <see cref="IStorageEngine.CommitAsync"/>.</summary>
    public ValueTask<CommitResult> CommitAsync(PartitionId p, Commit commit, CancellationToken ct)
    {
        commit.Epoch = p.Epoch;
        if (_logged is { } logged)
        {
            var known = _directory.Find(p);
            if (commit.Basis is { } basis && basis.Copy != known?.Log)
            {
                return new(UnconfirmedState.Reject(p));
            }

            // This engine writes to a shared log. A new partition must be created in that log before
            // it is created locally.
            return known is not null ? CommitAsync(known, commit, ct)
                : PartitionDirectory.Validate(p) is { } malformed ? new(malformed)
                : CommitFirstAsync(logged, p, commit, ct);
        }

        var partition = _directory.Open(p, out var refusal);
        return partition is null ? new(refusal) : CommitAsync(partition, commit, ct);
    }

    /// <inheritdoc cref="ILoggedEngine.HeadOf"/>
    public LogHead? HeadOf(PartitionId p) =>
        _directory.Find(p) is { Log: { } log, Progress.Last: var last }
            ? log.Head with
            {
                Revision = last,
            }
            : null;

    /// <summary>See <see cref="ILoggedEngine.LoadAsync"/>.</summary>
    public Task LoadAsync(LogHead head, CancellationToken ct)
    {
        Reader.ThrowIfClosed();
        return _logged!.LoadAsync(head, ct);
    }

    private ValueTask<CommitResult> CommitAsync(
        Partition partition,
        Commit commit,
        CancellationToken ct
    ) =>
        Erasure.Of(commit) is { } erasure
            ? new ErasureRun(
                _context.Keyspace,
                Objects,
                partition,
                commit,
                erasure,
                Kinds,
                ct
            ).RunAsync()
            : Objects.CommitAsync(partition, commit, ct);

    /// <summary>Commits to a partition that must be created in the shared log first.</summary>
    private async ValueTask<CommitResult> CommitFirstAsync(
        LoggedPartitions logged,
        PartitionId p,
        Commit commit,
        CancellationToken ct
    )
    {
        try
        {
            var partition = await logged.OpenAsync(p);
            return await CommitAsync(partition, commit, ct);
        }
        catch (StorageException e)
        {
            return CommitResult.Rejected(CommitRejection.Unavailable, e.Message);
        }
    }

    /// <summary>See <see cref="IStorageEngine.WatchAsync"/>.</summary>
    public async IAsyncEnumerable<KvChange> WatchAsync(
        PartitionId p,
        Revision after,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        Reader.ThrowIfClosed();
        var partition = await Reader.OpenAsync(p);
        var feed = new ChangeFeed(_context, partition);
        Interlocked.Increment(ref _watches);
        try
        {
            await foreach (var change in feed.WatchAsync(after, () => Reader.IsClosed, ct))
            {
                yield return change;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _watches);
        }

        Reader.ThrowIfClosed();
    }

    /// <summary>See <see cref="IChangeHistory.ReadChanges"/>.</summary>
    public KeyChanges ReadChanges(PartitionId p, ReadOnlyMemory<byte> key, in ChangeQuery query)
    {
        Reader.ThrowIfClosed();
        if (_directory.Find(p) is not { } partition)
        {
            return new KeyChanges([], 0, IsCovered: true, IsLast: true);
        }

        var confirmed = query with { UpTo = Math.Min(query.UpTo, partition.Progress.Last) };
        return ChangeSearch.Read(_context, partition, key.Span, confirmed);
    }

    /// <summary>See <see cref="IStoreTimes.NewestMs"/>.</summary>
    public long NewestMs(PartitionId p) => _directory.Find(p)?.Progress.StoreTimeMs ?? 0;

    /// <summary>See <see cref="IStoreTimes.FindFutureTimes"/>.</summary>
    public FutureTimes? FindAhead(PartitionId p, long momentMs)
    {
        Reader.ThrowIfClosed();
        return _directory.Find(p) is { } partition
            ? AheadSearch.Find(_context, partition, momentMs)
            : null;
    }

    /// <summary>See <see cref="ITriggerPause.SetTriggersPausedAsync"/>.</summary>
    public ValueTask SetTriggersPausedAsync(bool paused)
    {
        Reader.ThrowIfClosed();
        NodeRecord.SetMark(_context.Keyspace, NodeRecord.TriggersPaused, paused);
        _context.TriggersPaused = paused;
        return default;
    }

    /// <summary>See <see cref="IPartitionTransfer.Fenced"/>.</summary>
    public IReadOnlyCollection<int> Fenced => _directory.Fenced;

    /// <summary>See <see cref="IPartitionTransfer.FenceAsync"/>.</summary>
    public Task FenceAsync(int shard)
    {
        Reader.ThrowIfClosed();
        return _directory.FenceAsync(shard);
    }

    /// <summary>See <see cref="IPartitionTransfer.Unfence"/>.</summary>
    public void Unfence(int shard)
    {
        Reader.ThrowIfClosed();
        _directory.Unfence(shard);
    }

    /// <summary>See <see cref="IPartitionTransfer.Export"/>.</summary>
    public IPartitionExport Export(PartitionId p)
    {
        Reader.ThrowIfClosed();
        return new PartitionExport(
            _context.Keyspace,
            _context.Objects,
            _directory.Find(p)
                ?? throw new StorageException(
                    StorageError.Failed,
                    $"storage: partition {p} does not exist"
                )
        );
    }

    /// <summary>See <see cref="IPartitionTransfer.Import"/>.</summary>
    public IPartitionImport Import(PartitionId p, uint incarnation)
    {
        Reader.ThrowIfClosed();
        return Objects.Wrap(_directory.Import(p, incarnation));
    }

    /// <summary>See <see cref="IPartitionTransfer.LastRevisionOf"/>.</summary>
    public Revision LastOf(PartitionId p) =>
        _directory.Find(p) is { } partition
            ? partition.Identity.At(partition.Progress.Last)
            : default;

    /// <summary>See <see cref="IPartitionTransfer.EstimateBytes"/>.</summary>
    public long EstimateBytes(PartitionId p) =>
        _directory.Find(p) is { } partition
            ? StoreSizes.Estimate(_context.Keyspace, partition.Keys)
                + Objects.EstimateFileBytes(partition)
            : 0;

    /// <summary>See <see cref="IPartitionTransfer.Delete"/>.</summary>
    public void Delete(PartitionId p)
    {
        Reader.ThrowIfClosed();
        var partition = _directory.Find(p);
        _directory.Delete(p);
        Objects.OnDeleted(partition);
    }

    /// <summary>See <see cref="IPartitionTransfer.LoadNodeState"/>.</summary>
    public byte[]? Recall()
    {
        Reader.ThrowIfClosed();
        return NodeRecord.Read(_context.Keyspace, NodeRecord.ClusterState);
    }

    /// <summary>See <see cref="IPartitionTransfer.SaveNodeState"/>.</summary>
    public void Remember(ReadOnlySpan<byte> note)
    {
        Reader.ThrowIfClosed();
        var batch = new RecordBatch();
        NodeRecord.Put(batch, NodeRecord.ClusterState, note);
        _context.WriteOrThrow(batch, sync: true);
    }

    /// <summary>See <see cref="IStoreMaintenance.VerifyAsync"/>.</summary>
    public Task<IntegrityReport> VerifyAsync(Action verifyFiles, CancellationToken ct)
    {
        Reader.ThrowIfClosed();
        return Task.Run(
            () =>
                new IntegrityCheck(_context.Keyspace, verifyFiles)
                {
                    Objects = _context.Objects,
                }.Run(ct),
            ct
        );
    }

    /// <summary>See <see cref="IStoreMaintenance.GetStatisticsAsync"/>.</summary>
    public Task<StoreStatistics> GetStatisticsAsync(string? folder, CancellationToken ct)
    {
        Reader.ThrowIfClosed();
        return Task.Run(() => StoreSizes.Read(_context.Keyspace, _directory.All, folder, ct), ct);
    }

    /// <summary>Completes the accepted commits, and ends all watches.</summary>
    public Task StopAsync()
    {
        Reader.Close();
        _context.Objects.IsClosed = true;
        return _directory.CloseAsync();
    }

    /// <summary>Stores the <see cref="KeptCopies"/> of a stopped engine. False if there are none.</summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    public bool KeepCopies() =>
        Health == StorageHealth.Serving
        && _logged?.Replicas is { } replicas
        && KeptCopies.Write(_context, _directory, replicas.Close());

    /// <summary>Stops the engine and closes the keyspace.</summary>
    public async ValueTask CloseAsync()
    {
        await StopAsync();
        _context.Keyspace.Dispose();
        try
        {
            // Wait until the folder's lock is released, so that the folder can be opened again.
            await _context.Keyspace.Closed.WaitAsync(CloseWaitMax);
        }
        catch (TimeoutException)
        {
            // A snapshot is still open. The files are released when it is disposed.
        }
    }
}
