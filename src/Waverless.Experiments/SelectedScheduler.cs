using Waverless.Cluster;
using Waverless.Scheduling;

namespace Waverless.Experiments;

/// <summary>
/// Forwards to a scheduler that can be replaced while the node runs, so that all schedulers are
/// measured with the same processes and the same data.
/// </summary>
internal sealed class SelectedScheduler : IScheduler
{
    private volatile IScheduler _current = new LocalityScheduler();

    public string Name => "selected";

    public void Select(IScheduler scheduler) => _current = scheduler;

    public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster) =>
        _current.Pick(request, cluster) is { } node && cluster.IndexOf(node) >= 0 ? node : null;
}
