using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Leases;
using Waverless.Cluster.Moves;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Messaging;
using Waverless.Nodes;
using Waverless.Scheduling;
using Waverless.Scheduling.Warming;
using ViewReply = Waverless.Cluster.Messages.Wire.ViewReply;
using ViewRequest = Waverless.Cluster.Messages.Wire.ViewRequest;

namespace Waverless.Cluster;

/// <summary>Dependencies and settings that only a cluster node has.</summary>
internal sealed record ClusterParts : IClusterConnector
{
    /// <summary>Id of this node.</summary>
    public required NodeId Self { get; init; }

    public required ITransport Transport { get; init; }

    /// <summary>
    /// The nodes of the cluster, including this node. The list comes from the cluster file, the
    /// shared database or a join response. A join response includes the node that hosts the
    /// metadata store.
    /// </summary>
    public required ImmutableArray<ClusterNode> Nodes { get; init; }

    /// <summary>
    /// Whether this node joined a running cluster and is therefore not listed in the cluster file of
    /// the other nodes.
    /// </summary>
    public bool HasJoined { get; init; }

    /// <summary>Whether partitions move between nodes when nodes join and leave the cluster.</summary>
    public bool MovesPartitions { get; init; }

    /// <summary>
    /// The database that all nodes share. Null if each node keeps its partitions on its own disk.
    /// </summary>
    public ClusterDatabase? Database { get; init; }

    /// <summary>Name of the host's application, which all its versions share.</summary>
    public string Program { get; init; } = "";

    /// <summary>Whether this node's data survives a restart, and whether data loss is accepted.</summary>
    public DataSettings Data { get; init; } = new(KeepsData: true, AcceptsLoss: false);

    /// <summary>
    /// Called after each step of a move, so that tests can stop a node after that step.
    /// </summary>
    public Action<MoveStep> OnMoveStep { get; init; } = static _ => { };

    public required IScheduler Scheduler { get; init; }

    public ClusterDeadlines Deadlines { get; init; } = ClusterDeadlines.Default;

    /// <summary>
    /// Creates the storage for the app packages that the cluster deploys to this node. Null if the node
    /// takes no part in deployments.
    /// </summary>
    public Func<NodeServices, IPackageDepot>? CreateDepot { get; init; }

    /// <summary>
    /// Handles the requests of other nodes for a view of this node. Null if the node has no views.
    /// </summary>
    public Func<ViewRequest, CancellationToken, ValueTask<ViewReply>>? ViewHandler { get; init; }

    /// <summary>Null if the node runs no .NET functions for HTTP requests.</summary>
    public IRequestSettings? RequestSettings { get; init; }

    /// <inheritdoc/>
    public IClusterConnection Connect(
        NodeParts parts,
        AppCatalog catalog,
        ulong bootId,
        AppWarming warming,
        InvocationSpans spans,
        BackgroundTasks tasks
    ) => new ClusterConnection(parts, this, catalog, bootId, warming, spans, tasks);
}
