using System.Collections.Immutable;
using Waverless.Kv.Transfer;
using Waverless.Scheduling;

namespace Waverless.Cluster.Placement;

/// <summary>
/// Creates the first placement map of a cluster. All nodes compute the same map from the cluster
/// file, so they do not have to exchange it.
/// </summary>
internal static class InitialMap
{
    /// <summary>
    /// Distributes the shards over the worker nodes, using the straw2 algorithm of CRUSH.
    /// </summary>
    /// <exception cref="ArgumentException">There is no worker.</exception>
    public static PlacementMap Of(ImmutableArray<ClusterNode> nodes)
    {
        var workers = nodes
            .Where(node => node.Roles.HasFlag(NodeRoles.Worker))
            .OrderBy(node => node.Id.Value)
            .ToImmutableArray();
        if (workers.IsEmpty)
        {
            throw new ArgumentException("The cluster has no worker.", nameof(nodes));
        }

        Straw[] straws = [.. workers.Select(node => new Straw(node.Id.Value, node.Weight))];
        var owners = ImmutableArray.CreateBuilder<NodeId>(Shards.Count);
        for (var shard = 0; shard < Shards.Count; shard++)
        {
            owners.Add(workers[Straw2.Pick((ulong)shard, straws)].Id);
        }

        return new PlacementMap(0, owners.MoveToImmutable());
    }

    /// <summary>
    /// Returns a temporary placement map for a node that has not received the real one yet. The
    /// temporary map routes all requests to <paramref name="asked"/>.
    /// </summary>
    public static PlacementMap Unknown(NodeId asked) =>
        new(0, [.. Enumerable.Repeat(asked, Shards.Count)]);
}
