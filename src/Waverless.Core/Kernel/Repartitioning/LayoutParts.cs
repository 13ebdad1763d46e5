using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Locks;

namespace Waverless.Repartitioning;

/// <summary>The components of a node that a repartitioning uses.</summary>
internal sealed class LayoutParts
{
    public required EventParts Events { get; init; }

    public required EventQueues Queues { get; init; }

    public required PartitionHandover Handover { get; init; }

    /// <summary>The layouts that this node has last seen.</summary>
    public required IPartitionLayouts Known { get; init; }

    public required LockLeases Locks { get; init; }

    public required KvLimits Limits { get; init; }

    public required NodeReadiness Readiness { get; init; }

    /// <summary>Null for a single node.</summary>
    public required ILayoutPeers? Peers { get; init; }

    /// <summary>Starts the timers and the blob collection of a local partition after a pause.</summary>
    public required Action<PartitionId> Resume { get; init; }

    /// <summary>Clock for waits. It also runs while a test has frozen the node's clock.</summary>
    public required TimeProvider Delays { get; init; }

    public required ILogger Logger { get; init; }

    public Plugins Plugins => Events.Catalog.Plugins;

    public BackgroundTasks Tasks => Events.Tasks;

    public bool IsServed(PartitionId partition) => Peers?.IsServed(partition) ?? true;
}

/// <summary>The facts about a cluster that a repartitioning needs.</summary>
internal interface ILayoutPeers
{
    /// <summary>Whether other nodes take over the partitions of a node that fails.</summary>
    bool HasFailover { get; }

    /// <summary>Returns whether this node owns a partition and currently serves it.</summary>
    bool IsServed(PartitionId partition);

    /// <summary>
    /// Returns the number of partitions that each host with another version of an app declares. The number
    /// is 0 if a host does not publish its apps.
    /// </summary>
    IEnumerable<int> OtherVersionsOf(DeployedApp app);
}
