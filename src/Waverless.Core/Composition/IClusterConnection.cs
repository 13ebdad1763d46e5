using Waverless.Cluster;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Locks;
using Waverless.Repartitioning;

namespace Waverless.Nodes;

/// <summary>
/// Connects a node to the other nodes of its cluster. The connection is created before the node's
/// services, because they use it. A single node has no connection.
/// </summary>
internal interface IClusterConnection : ILayoutPeers, IOutboxPeers, IDisposable
{
    /// <summary>
    /// Store of the whole cluster. Forwards requests for partitions that other nodes own.
    /// </summary>
    IStorageEngine Engine { get; }

    /// <summary>Selects the node for an event and runs events on other nodes.</summary>
    IEventPlacer Placer { get; }

    /// <summary>
    /// The functions that only other nodes have. Null unless the cluster shares a database.
    /// </summary>
    IRemoteFunctions? RemoteFunctions { get; }

    /// <summary>Selects the node for a call and runs calls on other nodes.</summary>
    ICallRouter Router { get; }

    /// <summary>Acquires locks on keys that other nodes own.</summary>
    IRemoteLocks Locks { get; }

    /// <summary>
    /// Reports the progress of a cascade (all events that one call causes) to the node on which the
    /// caller waits.
    /// </summary>
    ICascadeReporter Cascades { get; }

    /// <summary>Measures the load of shards. Null unless shards move by load.</summary>
    ShardMeter? ShardMeter { get; }

    /// <summary>Returns whether this node owns a partition.</summary>
    bool IsLocal(PartitionId partition);

    /// <summary>Returns an app's backlog on each other node. Null for a node that does not respond.</summary>
    Task<(NodeId Node, BacklogSize? Size)[]> MeasureOtherBacklogsAsync(
        string app,
        TimeSpan timeout
    );

    /// <summary>
    /// Offers this node's services to the other nodes. Called once. The services become available
    /// when the returned <see cref="IClusterMember"/> is started.
    /// </summary>
    IClusterMember Join(NodeServices services);
}

/// <summary>
/// Represents this node as a member of its cluster, and serves the requests of other nodes.
/// </summary>
internal interface IClusterMember : IDisposable
{
    /// <summary>The dead letters of all nodes.</summary>
    IDeadLetters DeadLetters { get; }

    /// <summary>Whether a running member has an earlier release, as during a rolling update.</summary>
    bool HasEarlierRelease { get; }

    /// <summary>
    /// Returns whether an app that is not deployed on this node may still arrive from the cluster.
    /// </summary>
    bool MayArrive(string app);

    /// <summary>Joins the cluster and loads its current state.</summary>
    /// <exception cref="IOException">The node cannot listen on its address.</exception>
    Task StartAsync(CancellationToken ct);

    /// <summary>Leaves the cluster and closes all connections.</summary>
    ValueTask StopAsync();
}
