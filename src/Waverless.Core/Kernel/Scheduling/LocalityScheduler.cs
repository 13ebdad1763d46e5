using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>
/// Selects the node that owns the invocation's partition. If the owner is unavailable, selects the
/// node that received the request. If both are unavailable, selects no node.
/// </summary>
internal sealed class LocalityScheduler : IScheduler
{
    public string Name => SchedulerNames.Locality;

    public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster)
    {
        if (request.Leader is { } leader && cluster.IndexOf(leader) >= 0)
        {
            return leader;
        }

        return cluster.IndexOf(request.Caller) >= 0 ? request.Caller : null;
    }
}
