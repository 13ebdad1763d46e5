using Waverless.Cluster;
using Waverless.Scheduling;

namespace Extending;

/// <summary>Sends large payloads to workers with the tag <c>large</c>, and small ones to others.</summary>
internal sealed class SizeScheduler : IScheduler
{
    private const int SmallBytesMax = 4096;

    public string Name => "by-size";

    public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster)
    {
        var isLarge = request.IsPayloadSizeUnknown || request.PayloadBytes > SmallBytesMax;
        return cluster.Nodes.IsEmpty
            ? null
            : cluster
                .Nodes.MinBy(node =>
                    (
                        node.IsSuspected,
                        node.Tags.Contains("large") != isLarge,
                        node.Active + node.Queued
                    )
                )
                .Id;
    }
}
