using Waverless.Scheduling;

namespace Waverless.Cluster.Balancing;

/// <summary>
/// Corrects a placement by hash so that each node has its share of an app's partitions.
/// </summary>
/// <remarks>
/// All nodes must compute the same result. A change needs a new <see cref="Leases.ShardPlan.Rules"/>.
/// </remarks>
internal static class EvenSpread
{
    /// <param name="partitions">Number of the app's partitions in each shard.</param>
    /// <param name="nodes">The nodes.</param>
    /// <param name="allowed">For each shard, the indices of the nodes to which it may move.</param>
    /// <param name="owners">For each shard, the index of its node. Receives the result.</param>
    public static void Apply(int[] partitions, Straw[] nodes, int[][] allowed, int[] owners)
    {
        var counts = new int[nodes.Length];
        var scores = new double[]?[partitions.Length];
        for (var shard = 0; shard < partitions.Length; shard++)
        {
            counts[owners[shard]] += partitions[shard];
            var key = (ulong)shard;
            scores[shard] =
                partitions[shard] > 0 && allowed[shard].Length > 1
                    ? Array.ConvertAll(nodes, node => Straw2.Score(key, node.Node, node.Weight))
                    : null;
        }

        // Each move reduces the sum of count * count / weight, so the loop ends. Taking the move that
        // deviates least from the hash keeps most shards in place when the nodes change.
        while (true)
        {
            var (best, target, least) = (-1, -1, double.PositiveInfinity);
            for (var shard = 0; shard < partitions.Length; shard++)
            {
                if (scores[shard] is not { } score)
                {
                    continue;
                }

                var (from, size) = (owners[shard], partitions[shard]);
                var saved = ((2 * counts[from]) - size) / nodes[from].Weight;
                foreach (var to in allowed[shard])
                {
                    var added = ((2 * counts[to]) + size) / nodes[to].Weight;
                    if (added < saved && score[to] - score[from] < least)
                    {
                        (best, target, least) = (shard, to, score[to] - score[from]);
                    }
                }
            }

            if (best < 0)
            {
                return;
            }

            counts[owners[best]] -= partitions[best];
            counts[target] += partitions[best];
            owners[best] = target;
        }
    }
}
