using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>
/// Selects the same node for the same key or function with rendezvous hashing. Each app therefore
/// needs warm instances on only a few nodes. The weights and the load of the nodes are ignored.
/// </summary>
internal sealed class HashScheduler : IScheduler
{
    public string Name => SchedulerNames.Hash;

    public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster)
    {
        var key = request.Hash;
        NodeId? winner = null;
        var highest = 0UL;
        foreach (ref readonly var node in cluster.Nodes.AsSpan())
        {
            var draw = Straw2.Hash(key, node.Id.Value);
            if (winner is null || draw > highest)
            {
                (winner, highest) = (node.Id, draw);
            }
        }

        return winner;
    }
}
