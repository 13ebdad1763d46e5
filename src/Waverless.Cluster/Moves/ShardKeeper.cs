using Waverless.Cluster.Placement;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Opens the shards that the placement map assigns to this node, and deletes local partitions that
/// belong to other nodes. Uses only stored state, so it can resume after a crash.
/// </summary>
/// <param name="parts">The dependencies of moves.</param>
/// <param name="copies">Checks which copies can be deleted.</param>
/// <param name="isBusy">Returns whether a shard is being moved away from this node.</param>
/// <param name="isExpected">Returns whether a partition is being moved to this node.</param>
internal sealed class ShardKeeper(
    MoveParts parts,
    PartitionCopies copies,
    Func<int, bool> isBusy,
    Func<PartitionId, bool> isExpected
)
{
    // 0: idle, 1: running, 2: running, and must run again.
    private int _state;

    /// <summary>
    /// Starts a background check of this node's shards. Called when the placement map or the state of a
    /// shard move has changed.
    /// </summary>
    public void Signal()
    {
        if (parts.IsReady && Interlocked.Exchange(ref _state, 2) == 0)
        {
            parts.Start(RunAsync);
        }
    }

    /// <summary>
    /// Serves the shards that this node owns. Called when the node starts, before its events are
    /// loaded.
    /// </summary>
    public void OpenOwn()
    {
        var fenced = parts.Transfer.Fenced;
        for (var shard = 0; shard < Shards.Count; shard++)
        {
            if (parts.Owners.Map.Owners[shard] == parts.Owners.Self && parts.Owners.IsClosed(shard))
            {
                if (fenced.Contains(shard))
                {
                    parts.Transfer.Unfence(shard);
                }

                parts.Owners.Open(shard);
            }
        }
    }

    private Task<bool> RunAsync()
    {
        // A stopping node still saves the map that it has received.
        var rounds = 0;
        return new BackgroundLoop(parts.Time, MoveLimits.RetryDelay)
        {
            While = () => rounds++ == 0 || !parts.Stopping.IsCancellationRequested,
            Work = (parts.Health, ClusterWork.ShardCleanup, "moved partitions"),
            IsTransient = failure => failure is StorageException,
            OnFailure = failure => Log.KeepingFailed(parts.Logger, failure.Message),
        }.RunAsync(async () =>
        {
            Interlocked.Exchange(ref _state, 1);
            var map = parts.Owners.Map;
            parts.NodeState.SaveMap(map);
            parts.OnStep(MoveStep.Remembered);
            await OpenAssignedAsync();
            await DeleteForeignAsync(map);
            return Interlocked.CompareExchange(ref _state, 0, 1) == 1 ? Round.Done : Round.Again;
        });
    }

    private async Task OpenAssignedAsync()
    {
        for (var shard = 0; shard < Shards.Count; shard++)
        {
            if (
                parts.Owners.Map.Owners[shard] == parts.Owners.Self
                && parts.Owners.IsClosed(shard)
                && parts.IsReady
                && !isBusy(shard)
            )
            {
                await OpenAssignedAsync(shard);
            }
        }
    }

    private async Task OpenAssignedAsync(int shard)
    {
        var opened = new List<(PartitionId, List<Events.FunctionLane>)>();
        foreach (var partition in parts.PartitionsOf([shard]))
        {
            var lanes = await parts.Events.BeginAsync(parts.Engine, partition, default);
            opened.Add((partition, lanes));
        }

        parts.OnStep(MoveStep.EventsRead);
        parts.Transfer.Unfence(shard);
        parts.OnStep(MoveStep.TargetUnfenced);
        parts.Owners.Open(shard);
        parts.OnStep(MoveStep.Opened);
        foreach (var (partition, lanes) in opened)
        {
            Log.TakenUp(parts.Logger, partition);
            await parts.Events.RunAsync(partition, lanes);
            parts.Deadlines.Open(partition);
            parts.Arrived(partition);
        }
    }

    /// <summary>Deletes the local copies of partitions that other nodes own.</summary>
    /// <remarks>
    /// A copy is deleted only if all of these conditions hold:
    /// <list type="bullet">
    /// <item>The current placement map assigns the partition to another node.</item>
    /// <item>That node confirms that it has the data.</item>
    /// <item>
    /// The map on disk also assigns the partition to another node. After a crash, this node starts
    /// with the map on disk, and must not serve a deleted partition as empty.
    /// </item>
    /// </list>
    /// <para>
    /// The current map must have been read after this node registered in the metadata. The
    /// registration is a fence: it aborts this node's moves that have finished copying but have not
    /// yet updated the map. Without the fence, such a move could assign a partition to this node
    /// after the copy was deleted.
    /// </para>
    /// </remarks>
    private async Task DeleteForeignAsync(PlacementMap remembered)
    {
        foreach (var partition in parts.Engine.Partitions)
        {
            var owner = parts.Owners.OwnerOf(partition);
            if (
                IsForeign(partition, remembered)
                && await copies.OwnerHasDataAsync(partition, owner, parts.Stopping)
                && IsForeign(partition, remembered)
            )
            {
                parts.Transfer.Delete(partition);
                parts.OnStep(MoveStep.Deleted);
                Log.Deleted(parts.Logger, partition, owner);
            }
        }

        copies.Prune();

        foreach (var shard in parts.Transfer.Fenced)
        {
            var isForeign =
                remembered.Owners[shard] != parts.Owners.Self
                && parts.Owners.Map.Owners[shard] != parts.Owners.Self;
            if (isForeign && !isBusy(shard) && parts.PartitionsOf([shard]).Count == 0)
            {
                parts.Transfer.Unfence(shard);
                parts.OnStep(MoveStep.SourceUnfenced);
            }
        }
    }

    private bool IsForeign(PartitionId partition, PlacementMap remembered) =>
        // Check for a pending import first, then for ownership. In the opposite order, an import that
        // completes between the two checks would be missed by both.
        Shards.CanMove(partition)
        && !isExpected(partition)
        && !parts.Owners.IsLocal(partition)
        && remembered.OwnerOf(partition) != parts.Owners.Self;
}
