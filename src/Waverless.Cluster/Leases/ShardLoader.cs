using Waverless.Cluster.Placement;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Leases;

/// <summary>
/// Loads the partitions of this node's shards from the shared database, and deletes the local copies
/// of partitions that other nodes own. One background task at a time does this work.
/// </summary>
/// <param name="parts">The dependencies.</param>
/// <param name="isReleasing">Returns whether a shard is being given to another node.</param>
internal sealed class ShardLoader(LeaseParts parts, Func<int, bool> isReleasing)
{
    private const int LoadsMax = 4;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly IPartitionTransfer _transfer = (IPartitionTransfer)parts.Engine;
    private readonly ILoggedEngine _engine = (ILoggedEngine)parts.Engine;

    private readonly Lock _gate = new();

    // For each shard: its current epoch in the registry, and the epoch in which this node last loaded it.
    private readonly long[] _epochs = new long[IClusterRegistry.ShardCount];
    private readonly long[] _loadedEpochs = new long[IClusterRegistry.ShardCount];

    private volatile bool _hasStarted;

    // 0: idle, 1: running, 2: running, and must run again.
    private int _state;

    /// <summary>Whether this node serves all shards that it owns.</summary>
    public bool IsDone => Volatile.Read(ref _state) == 0 && ClosedShards().Count == 0;

    /// <summary>
    /// Signals that node startup has begun to load events. From now until the node is ready, only the
    /// metadata shard may start to load.
    /// </summary>
    public void Started() => _hasStarted = true;

    /// <summary>
    /// Applies a new view of the cluster registry. If a loaded shard has had another owner in the
    /// meantime, this node stops serving the shard until it is reloaded.
    /// </summary>
    public void ApplyView(RegistryView view)
    {
        lock (_gate)
        {
            for (var shard = 0; shard < view.Shards.Length; shard++)
            {
                _epochs[shard] = view.Shards[shard].Epoch;
                if (IsOwn(shard) && _loadedEpochs[shard] != _epochs[shard])
                {
                    parts.Owners.Close(shard);
                }
            }
        }
    }

    /// <summary>
    /// Starts to load and delete partitions as needed. Call this method when shard owners have
    /// changed or a partition must be reloaded.
    /// </summary>
    public void Signal()
    {
        if (
            (ClosedShards().Count > 0 || ForeignPartitions().Any())
            && Interlocked.Exchange(ref _state, 2) == 0
        )
        {
            parts.Start(RunAsync);
        }
    }

    /// <summary>Reloads each partition whose local copy has more commits than the database.</summary>
    /// <exception cref="StorageException">The database cannot be reached.</exception>
    public async Task CheckAsync()
    {
        var own = Enumerable.Range(0, IClusterRegistry.ShardCount).Where(IsOwn).ToList();

        // Read the local revisions before the database's revisions. Otherwise, a commit between the
        // two reads would look as if the database had lost it.
        var expected = parts.Engine.Partitions.ToDictionary(
            static partition => partition,
            partition => _transfer.LastRevisionOf(partition).Number
        );
        foreach (var head in await parts.Database.Log.FindAsync(own, parts.Stopping))
        {
            if (expected.GetValueOrDefault(head.Partition) is var last && last > head.Revision)
            {
                LeaseLog.CommitsLost(parts.Logger, head.Partition, head.Revision, last);
                parts.Owners.Close(PartitionOwners.ShardOf(head.Partition));
            }
        }
    }

    private bool IsOwn(int shard) =>
        (
            shard == PartitionOwners.MetadataShard
                ? parts.Owners.Coordinator
                : parts.Owners.Map.Homes[shard]
        ) == parts.Owners.Self;

    private bool MayLoad(int shard) =>
        parts.IsReady || !_hasStarted || shard == PartitionOwners.MetadataShard;

    /// <summary>Returns the shards that this node owns but does not serve.</summary>
    private List<int> ClosedShards() =>
        [
            .. Enumerable
                .Range(0, IClusterRegistry.ShardCount)
                .Where(shard => IsOwn(shard) && parts.Owners.IsClosed(shard))
                .Where(shard => !isReleasing(shard) && MayLoad(shard)),
        ];

    /// <summary>Returns the partitions that other nodes own and of which this node has a copy.</summary>
    private IEnumerable<PartitionId> ForeignPartitions() =>
        parts.Engine.Partitions.Where(partition =>
            !parts.Owners.IsLocal(partition) && !isReleasing(PartitionOwners.ShardOf(partition))
        );

    private async Task RunAsync()
    {
        do
        {
            Interlocked.Exchange(ref _state, 1);
            try
            {
                DeleteForeign();
                await LoadAsync(ClosedShards());
            }
            catch (Exception failure) when (!parts.Stopping.IsCancellationRequested)
            {
                LeaseLog.LoadFailed(parts.Logger, failure.Message);
                await Task.Delay(RetryDelay, parts.Time, CancellationToken.None);
                Interlocked.Exchange(ref _state, 2);
            }
        } while (
            !parts.Stopping.IsCancellationRequested
            && Interlocked.CompareExchange(ref _state, 0, 1) != 1
        );
    }

    private void DeleteForeign()
    {
        foreach (var partition in ForeignPartitions().ToList())
        {
            _transfer.Delete(partition);
            Forget(partition);
        }
    }

    private void Forget(PartitionId partition)
    {
        parts.Events.Drop(partition);
        parts.Deadlines.Drop(partition);
    }

    private async Task LoadAsync(List<int> shards)
    {
        if (shards.Count == 0)
        {
            return;
        }

        // Discard the events that are still in memory for the partitions that will be reloaded.
        foreach (var partition in parts.Engine.Partitions)
        {
            if (shards.Contains(PartitionOwners.ShardOf(partition)))
            {
                Forget(partition);
            }
        }

        var epochs = shards.ConvertAll(shard => Volatile.Read(ref _epochs[shard]));
        var heads = await parts.Database.Log.FindAsync(shards, parts.Stopping);
        await LoadAsync(heads);

        // A commit that finished during the reload may have queued events in memory. Discard those
        // events, because the events of these partitions are read from the store again.
        foreach (var head in heads)
        {
            Forget(head.Partition);
        }

        if (_hasStarted && !shards.TrueForAll(shard => shard == PartitionOwners.MetadataShard))
        {
            // Node startup has already begun to load events and may have missed these partitions.
            // The code below loads their events, but only if the node is ready, so wait for that.
            await parts.Ready;
        }

        var opened = new List<(PartitionId, List<FunctionLane>)>();
        if (parts.IsReady)
        {
            foreach (var head in heads)
            {
                var partition = head.Partition;
                opened.Add(
                    (partition, await parts.Events.BeginAsync(parts.Engine, partition, default))
                );
            }
        }

        for (var i = 0; i < shards.Count; i++)
        {
            Open(shards[i], epochs[i]);
        }

        LeaseLog.Loaded(parts.Logger, shards.Count, heads.Count);
        foreach (var (partition, lanes) in opened)
        {
            await parts.Events.RunAsync(partition, lanes);
            parts.Deadlines.Open(partition);
            parts.Arrived(partition);
        }
    }

    /// <summary>Starts to serve a loaded shard, unless its owner has changed since the load began.</summary>
    private void Open(int shard, long epoch)
    {
        lock (_gate)
        {
            _transfer.Unfence(shard);
            _loadedEpochs[shard] = epoch;
            if (epoch == _epochs[shard])
            {
                parts.Owners.Open(shard);
            }
        }
    }

    private async Task LoadAsync(IReadOnlyList<LogHead> heads)
    {
        var waiting = new Queue<LogHead>(heads);
        List<Task> loads = [.. Enumerable.Range(0, LoadsMax).Select(_ => LoadAsync(waiting))];

        // Wait for all loads before reporting a failure. Otherwise a retry could load a partition
        // that is still being loaded.
        foreach (var load in loads)
        {
            await load.ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext
                    | ConfigureAwaitOptions.SuppressThrowing
            );
        }

        foreach (var load in loads)
        {
            await load;
        }
    }

    private async Task LoadAsync(Queue<LogHead> waiting)
    {
        while (true)
        {
            LogHead? head;
            lock (waiting)
            {
                if (!waiting.TryDequeue(out head))
                {
                    return;
                }
            }

            await _engine.LoadAsync(head, parts.Stopping);
        }
    }
}
