using Microsoft.Extensions.Logging;
using Waverless.Cluster.Membership;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Locks;
using Waverless.Timers;

namespace Waverless.Cluster.Moves;

/// <summary>Dependencies of the types that move partitions.</summary>
internal sealed record MoveParts
{
    /// <summary>The local engine of the node.</summary>
    public required IStorageEngine Engine { get; init; }

    /// <summary>The interface of <see cref="Engine"/> that exports and imports partitions.</summary>
    public required IPartitionTransfer Transfer { get; init; }

    /// <summary>The data that the node stores about itself.</summary>
    public required NodeStateStore NodeState { get; init; }

    public required PartitionOwners Owners { get; init; }

    public required PeerClient Peers { get; init; }

    public required MapFollower Follower { get; init; }

    public required SwimMembership Members { get; init; }

    public required PartitionHandover Events { get; init; }

    public required DeadlineDriver Deadlines { get; init; }

    public required LockLeases Locks { get; init; }

    /// <summary>Called when a partition has arrived from another node.</summary>
    public required Action<PartitionId> Arrived { get; init; }

    /// <summary>Starts background work on the node's scheduler.</summary>
    public required Action<Func<Task>> Start { get; init; }

    /// <summary>Receives the outcomes of background work.</summary>
    public required BackgroundHealth Health { get; init; }

    /// <summary>Completes when the node is ready to serve.</summary>
    public required Task Ready { get; init; }

    /// <summary>Cancelled when the node stops.</summary>
    public required CancellationToken Stopping { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>A seeded random generator. Not thread-safe: lock the object to use it.</summary>
    public required Random Random { get; init; }

    public required ILogger Logger { get; init; }

    public required MoveMetrics Metrics { get; init; }

    /// <summary>
    /// Called after each step of a move, so that tests can stop a node after that step.
    /// </summary>
    public Action<MoveStep> OnStep { get; init; } = static _ => { };

    /// <summary>
    /// Whether the node can send and receive shards. False while the node does not serve its data.
    /// </summary>
    public bool IsReady =>
        Ready.IsCompletedSuccessfully && Follower.IsSynced && Owners.SuspendReason is null;

    /// <summary>Returns the partitions of the given shards that are in the node's store.</summary>
    public List<PartitionId> PartitionsOf(IReadOnlyCollection<int> shards) =>
        [
            .. Engine
                .Partitions.Where(id => Shards.CanMove(id) && shards.Contains(Shards.Of(id)))
                .OrderBy(id => id.App, StringComparer.Ordinal)
                .ThenBy(id => id.Number),
        ];
}
