using Waverless.Cluster.Leases;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Updates;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Balancing;

/// <summary>
/// Reports the load of this node. On the ready node with the lowest id, also decides which shards
/// move, and pins them to their new nodes. Only the lease renewal loop may use this class.
/// </summary>
internal sealed class ShardBalancer(LeaseParts parts, ShardMeter meter)
{
    private const string Subject = "the cluster";

    private MovePacer? _pacer;
    private TimeSpan _measured = parts.Database.Lease.Now;

    /// <summary>The last measurement. Empty while the node is alone.</summary>
    public ShardLoadReport Report { get; private set; } = new();

    /// <summary>
    /// The newest pins. Each node publishes a copy, so that the pins outlast the node that set them.
    /// </summary>
    public PinTable? Pins { get; private set; }

    /// <summary>Measures and decides if that is due. Returns whether this node has set new pins.</summary>
    public bool Step(Roster roster, ShardPlan? plan)
    {
        Pins = plan?.Pins ?? Pins;
        var now = parts.Database.Lease.Now;
        if (now - _measured < ShardMeter.Interval)
        {
            return false;
        }

        _measured = now;
        try
        {
            var hasDecided = MeasureAndDecide(roster, plan, now);
            parts.Health.Clear(ClusterWork.Balancing, Subject);
            return hasDecided;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The caller must still take over and load shards.
            parts.Health.Fail(ClusterWork.Balancing, Subject, failure.Message);
            return false;
        }
    }

    private bool MeasureAndDecide(Roster roster, ShardPlan? plan, TimeSpan now)
    {
        var own = meter.Take();
        Report = new();
        if (plan?.Layout is not { } layout)
        {
            _pacer?.Restart();
            return false;
        }

        var transfer = (IPartitionTransfer)parts.Engine;
        var stored = parts.Engine.Partitions.ToLookup(PartitionOwners.ShardOf);
        Report = LoadReports.Encode(own, shard => stored[shard].Sum(transfer.EstimateBytes));
        var loads = LoadReports.Sum(
            roster.Peers.Select(node => node.Host?.Load).OfType<ShardLoadReport>().Append(Report)
        );
        if (
            layout.Nodes[0].Node != roster.Self.Id.Value
            || roster.Nodes.Any(node => node.IsOwner && !roster.Candidates.Contains(node))
            || (loads.Links.Count == 0 && loads.Load.Sum() < BalanceLimits.BusyLoad)
        )
        {
            _pacer?.Restart();
            return false;
        }

        var moves = (_pacer ??= new()).Add(layout, loads, now);
        if (moves.Count == 0)
        {
            return false;
        }

        Pins = plan.PinsAfter(moves, roster.Self.Id);
        double LoadOf(int node) => loads.Load.Where((_, s) => layout.Owners[s] == node).Sum();
        foreach (var (shard, from, to, isForMessages) in moves)
        {
            var reason = isForMessages ? "messages" : "load";
            var partitions = string.Join(", ", plan.PartitionsOf(shard));
            var (fromLoad, toLoad) = (LoadOf(from), LoadOf(to));
            parts.Metrics.Balanced(reason);
            LeaseLog.Balancing(
                parts.Logger,
                shard,
                partitions,
                layout.Nodes[from].Node,
                layout.Nodes[to].Node,
                reason,
                fromLoad,
                toLoad,
                loads.Load[shard],
                loads.Messages[shard]
            );
        }

        return true;
    }
}
