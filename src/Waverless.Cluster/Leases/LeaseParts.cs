using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster.Membership;
using Waverless.Cluster.Moves;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Updates;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Locks;
using Waverless.Timers;

namespace Waverless.Cluster.Leases;

/// <summary>Dependencies of the types that manage leases on shards in a shared database.</summary>
internal sealed record LeaseParts
{
    public required ClusterDatabase Database { get; init; }

    /// <summary>The local storage engine of the node.</summary>
    public required IStorageEngine Engine { get; init; }

    public required PartitionOwners Owners { get; init; }

    public required PeerDirectory PeerDirectory { get; init; }

    public required PeerClient Peers { get; init; }

    /// <summary>The apps of this node.</summary>
    public required AppCatalog Catalog { get; init; }

    /// <summary>The apps of all nodes.</summary>
    public required ClusterApps Apps { get; init; }

    /// <inheritdoc cref="Nodes.NodeServices.AppChanged"/>
    public required Action<string> AppChanged { get; init; }

    /// <summary>Null if this node does not allow shards to move by load.</summary>
    public required ShardMeter? Meter { get; init; }

    public required FunctionInvoker Invoker { get; init; }

    /// <summary>Returns whether no function is running.</summary>
    public required Func<bool> IsIdle { get; init; }

    public required MoveMetrics Metrics { get; init; }

    public required SwimMembership Members { get; init; }

    public required PartitionHandover Events { get; init; }

    public required DeadlineDriver Deadlines { get; init; }

    public required LockLeases Locks { get; init; }

    /// <summary>Called when a partition has arrived from another node.</summary>
    public required Action<PartitionId> Arrived { get; init; }

    /// <summary>Stops serving data and running events, for the given reason.</summary>
    public required Action<DataAlert> StopServing { get; init; }

    /// <summary>Restarts all loops that watch the cluster's metadata.</summary>
    public required MetadataRestartSignal RestartSignal { get; init; }

    /// <summary>Starts background work on the node's scheduler.</summary>
    public required Action<Func<Task>> Start { get; init; }

    /// <summary>Receives the outcomes of background work.</summary>
    public required BackgroundHealth Health { get; init; }

    /// <summary>Completes when the node is ready to serve.</summary>
    public required Task Ready { get; init; }

    /// <summary>Cancelled when the node stops.</summary>
    public required CancellationToken Stopping { get; init; }

    public required TimeProvider Time { get; init; }

    public required ILogger Logger { get; init; }

    public bool IsReady => Ready.IsCompletedSuccessfully;
}
