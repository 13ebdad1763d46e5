using System.Collections.Concurrent;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Checks whether this node can delete its copy of a partition that another node owns. The owner must
/// first confirm that it has all of the copy's data. Thread-safe.
/// </summary>
internal sealed class PartitionCopies(MoveParts parts)
{
    private readonly ConcurrentDictionary<PartitionId, NodeId> _kept = new();

    /// <summary>
    /// Partitions whose local copy is kept because it contains data that the owner lacks. Each
    /// value is the owner of the partition.
    /// </summary>
    public IReadOnlyDictionary<PartitionId, NodeId> Kept => _kept;

    /// <summary>
    /// Asks the owner of a partition whether it has all data of this node's copy.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="owner">The owner of the partition.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <returns>False if the owner lacks data or did not respond.</returns>
    public async Task<bool> OwnerHasDataAsync(
        PartitionId partition,
        NodeId owner,
        CancellationToken ct
    )
    {
        var own = parts.Transfer.LastRevisionOf(partition);
        if (own.Number == 0)
        {
            return true;
        }

        // The snapshot is requested only because the reply contains the partition's revision. Older
        // nodes support no other request that returns the revision.
        var response = await parts.Peers.RequestAsync(
            owner,
            ClusterMessages.Snapshot,
            new SnapshotRequest
            {
                Target = Routing.OwnerClient.TargetOf(partition, parts.Owners.Map),
            },
            SnapshotReply.Parser,
            parts.Peers.Deadlines.MoveTimeout,
            ct
        );
        if (response.Reply is not { } reply)
        {
            return false;
        }

        parts.Peers.Post(
            owner,
            ClusterMessages.SnapshotClose,
            new SnapshotClose { Snapshot = reply.Snapshot }
        );
        if (reply.Number >= own.Number && IsSame(reply.Incarnation, own.Incarnation))
        {
            _kept.TryRemove(partition, out _);
            return true;
        }

        if (_kept.TryAdd(partition, owner))
        {
            Log.CopyKept(parts.Logger, partition, owner, own.Number, reply.Number);
        }

        return false;
    }

    /// <summary>
    /// Removes a partition from <see cref="Kept"/> if its local copy was deleted or this node owns
    /// the partition again.
    /// </summary>
    public void Prune()
    {
        foreach (var partition in _kept.Keys)
        {
            if (parts.Owners.IsLocal(partition) || !parts.Engine.Partitions.Contains(partition))
            {
                _kept.TryRemove(partition, out _);
            }
        }
    }

    /// <summary>
    /// Returns whether two copies of a partition have the same <see cref="Kv.Revision.Incarnation"/>.
    /// A restore from a backup gives this node's copy a new incarnation, but the owner may still have
    /// the old one. The method therefore also accepts the old incarnation.
    /// </summary>
    private bool IsSame(uint theirs, uint own) =>
        theirs == 0
        || theirs == own
        || (
            parts.NodeState.RestoredFrom is { } before
            && theirs == unchecked(own - parts.Engine.Incarnation + before)
        );
}
