using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Scheduling.Warming;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <summary>Services that a node passes to the cluster layer when it joins a cluster.</summary>
internal sealed record NodeServices
{
    /// <summary>
    /// Dependencies of the node, including a storage engine that can access the data of the whole
    /// cluster.
    /// </summary>
    public required NodeParts Parts { get; init; }

    public required AppCatalog Catalog { get; init; }

    /// <summary>Identifies this start of the node.</summary>
    public required ulong BootId { get; init; }

    public required AppWarming Warming { get; init; }

    public required FunctionInvoker Invoker { get; init; }

    public required FunctionRunner Runner { get; init; }

    public required CommitPipeline Commits { get; init; }

    public required BlobStore Blobs { get; init; }

    public required CascadeRegistry Cascades { get; init; }

    public required BackgroundTasks Tasks { get; init; }

    /// <summary>Loads and releases the events of partitions that move.</summary>
    public required PartitionHandover Handover { get; init; }

    public required DeadlineDriver Deadlines { get; init; }

    public required LockLeases Locks { get; init; }

    /// <summary>The dead letters of this node.</summary>
    public required IDeadLetters DeadLetters { get; init; }

    /// <summary>Called when this node has become the owner of a partition.</summary>
    public required Action<PartitionId> PartitionArrived { get; init; }

    /// <summary>
    /// Called when an app has changed on other nodes, or when its timers have a new owner.
    /// </summary>
    public required Action<string> AppChanged { get; init; }

    public required AppDeployer Deployer { get; init; }

    /// <summary>Pauses and resumes the triggers of this node.</summary>
    public required TriggerSwitch Triggers { get; init; }

    public required NodeReadiness Readiness { get; init; }

    /// <summary>Task that completes when the node serves calls.</summary>
    public Task Ready => Readiness.Task;
}
