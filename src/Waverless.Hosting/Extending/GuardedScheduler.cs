using Waverless.Cluster;
using Waverless.Hosting.Health;
using Waverless.Scheduling;

namespace Waverless.Hosting.Extending;

/// <summary>Reports the faults of a custom scheduler, and selects no node instead.</summary>
internal sealed class GuardedScheduler(IScheduler inner, GuardParts parts) : IScheduler
{
    private readonly FaultReport _faults = new(parts, HostWork.Scheduler, inner.Name);

    public string Name { get; } = HostExtensions.CheckName(inner.Name, inner);

    public bool PlacesFunctionsWithKeys { get; } = inner.PlacesFunctionsWithKeys;

    public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster)
    {
        try
        {
            var picked = cluster.Nodes.IsEmpty ? null : inner.Pick(request, cluster);
            if (picked is not { } node || cluster.IndexOf(node) >= 0)
            {
                _faults.Succeed();
                return picked;
            }

            _faults.Fail(
                $"Pick returned node {node} for '{request.Function}'; expected null or one of: "
                    + $"{string.Join(", ", cluster.Nodes.Select(allowed => allowed.Id))}."
            );
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            _faults.Fail($"Pick threw {e.GetType().Name} for '{request.Function}'.", e);
        }

        return null;
    }
}
