using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Cluster.Calls;

/// <summary>Selects the node for the next attempt after a node did not respond to a call.</summary>
internal sealed class CallRetry(NodePicker picker, DeployedFunction function, CallRoute route)
{
    private ImmutableArray<NodeId> _tried = [];

    public CallRoute Route => route;

    /// <summary>
    /// Selects the node for the next attempt. Nodes that have not been tried are preferred.
    /// </summary>
    /// <param name="failed">The node that did not respond.</param>
    /// <param name="again">The node that would be selected for a new call.</param>
    public CallPlace SelectNext(NodeId failed, CallPlace again)
    {
        _tried = _tried.Contains(failed) ? _tried : _tried.Add(failed);
        if (again.Node is not { } node || !_tried.Contains(node))
        {
            return again;
        }

        // Only the partition's owner can run this call. Try the owner again, because it may recover.
        if ((!function.IsStateless || route.HasReceipt) && !picker.PlacesKeys(function))
        {
            return again;
        }

        var others = picker.Allowed(function) is { HasNodes: true } choice
            ? choice.Cluster.Nodes.RemoveAll(other => _tried.Contains(other.Id))
            : [];
        if (others.IsEmpty)
        {
            _tried = [];
            return again;
        }

        var rest = new ClusterSnapshot(0, others);
        var home = AttemptFactory.HomeOf(function, route.PartitionKey);
        node = picker.Pick(
            function,
            route.Trigger,
            home,
            route.PartitionKey,
            rest,
            route.PayloadBytes
        );
        return node == picker.Self ? CallPlace.Local : CallPlace.On(node);
    }
}
