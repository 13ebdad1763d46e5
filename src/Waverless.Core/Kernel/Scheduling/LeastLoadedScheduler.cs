using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>
/// Selects the less loaded of two random nodes. Always selecting the least loaded node would overload
/// that node when load reports are outdated.
/// </summary>
/// <remarks>
/// See Mitzenmacher, "The power of two choices in randomized load balancing" (2001) and "How useful
/// is old information?" (2000).
/// </remarks>
internal sealed class LeastLoadedScheduler(SeededSequence random) : IScheduler
{
    public string Name => SchedulerNames.LeastLoaded;

    public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster)
    {
        var nodes = cluster.Nodes.AsSpan();
        if (nodes.Length < 2)
        {
            return nodes.IsEmpty ? null : nodes[0].Id;
        }

        var first = random.Next(nodes.Length);
        var second = random.Next(nodes.Length - 1);
        second += second >= first ? 1 : 0;
        return (LoadOf(nodes[second]) < LoadOf(nodes[first]) ? nodes[second] : nodes[first]).Id;
    }

    private static double LoadOf(in NodeView node) => (node.Active + node.Queued) / node.Weight;
}
