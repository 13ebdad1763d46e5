using System.Collections.Immutable;

namespace Waverless.Cluster;

/// <summary>The nodes of a cluster at one moment, as seen by one node. Immutable.</summary>
/// <param name="Epoch">
/// Version number of the node's view, or 0 for a retry. Increases with each change. Snapshots with the same
/// number can contain different nodes, because each function has its own affinity.
/// </param>
/// <param name="Nodes">The nodes that accept invocations, ordered by id.</param>
public sealed record ClusterSnapshot(ulong Epoch, ImmutableArray<NodeView> Nodes)
{
    /// <summary>
    /// Returns the index of a node in <see cref="Nodes"/>, or -1 if the node is not there.
    /// </summary>
    public int IndexOf(NodeId id)
    {
        var nodes = Nodes.AsSpan();
        for (var i = 0; i < nodes.Length; i++)
        {
            if (nodes[i].Id == id)
            {
                return i;
            }
        }

        return -1;
    }
}
