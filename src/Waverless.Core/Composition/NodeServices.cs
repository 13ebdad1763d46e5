using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Repartitioning;
using Waverless.Scheduling.Warming;
using Waverless.Splitting;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <summary>Services that a node passes to the cluster layer when it joins a cluster.</summary>
internal sealed class NodeServices(
    NodeFoundation node,
    NodeEvents events,
    NodeWrites writes,
    NodeExecution execution,
    NodeTimers timers
)
{
    /// <summary>
    /// Dependencies of the node, including a storage engine that can access the data of the whole
    /// cluster.
    /// </summary>
    public NodeParts Parts => node.Parts;

    public AppCatalog Catalog => node.Catalog;

    /// <summary>Identifies this start of the node.</summary>
    public ulong BootId => node.BootId;

    public AppWarming Warming => node.Warming;

    public Limiter Limiter => node.Limiter;

    public FunctionInvoker Invoker => execution.Invoker;

    public NodeExecution Execution => execution;

    public CancellationToken Stopping => node.Stopping;

    public CommitPipeline Commits => writes.Commits;

    public BlobStore Blobs => writes.Blobs;

    public Backlog Backlog => node.Backlog;

    public FunctionQueues Queues => events.Functions;

    public CascadeRegistry Cascades => node.Cascades;

    public BackgroundTasks Tasks => node.Tasks;

    /// <summary>Loads and releases the events of partitions that move.</summary>
    public PartitionHandover Handover => events.Handover;

    public DeadlineDriver Deadlines => timers.Deadlines;

    public RuleStore RuleStore => node.RuleStore;

    public LockLeases Locks => writes.Locks;

    /// <summary>The dead letters of this node.</summary>
    public IDeadLetters DeadLetters => events.DeadLetters;

    /// <summary>Called when this node has become the owner of a partition.</summary>
    public void PartitionArrived(PartitionId partition)
    {
        writes.Collector.OnPartitionArrived(partition);
        writes.ObjectExpiry?.Check(partition);
        writes.PayloadSweeper?.OnArrived(partition);
        timers.Setup.OnArrived(partition);
        AppChanged(partition.App);
    }

    /// <summary>
    /// Called when an app has changed on other nodes, or when its timers have a new owner.
    /// </summary>
    public void AppChanged(string app)
    {
        Layouts.OnAppChanged(app);
        timers.OnAppChanged(app);
    }

    public required Repartitioner Layouts { get; init; }

    public required AppDeployer Deployer { get; init; }

    public required NodeShuffle Shuffle { get; init; }

    public required AppRemover Remover { get; init; }

    public required ICascadeDrain Drains { get; init; }

    /// <summary>Pauses and resumes the triggers of this node.</summary>
    public required TriggerSwitch Triggers { get; init; }

    public NodeReadiness Readiness => node.Readiness;

    /// <summary>Task that completes when the node serves calls.</summary>
    public Task Ready => Readiness.Task;
}
