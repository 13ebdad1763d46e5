using Waverless.Binary;
using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>
/// Precomputed scheduling data that depends on the slots and weights of a cluster's nodes, but not on
/// the nodes' load. The data is computed once for each view of the cluster. Immutable.
/// </summary>
internal sealed class ClusterLayout
{
    private const float FactorMin = 0.1f;
    private const float FactorMax = 10;

    private readonly float[] _runFactors;
    private readonly ulong[] _mixes;

    public ClusterLayout(ClusterSnapshot cluster)
    {
        var nodes = cluster.Nodes.AsSpan();
        _runFactors = new float[nodes.Length];
        _mixes = new ulong[nodes.Length];
        var (weights, slots) = (0.0, 0L);
        foreach (ref readonly var node in nodes)
        {
            weights += Math.Max(0, node.Weight);
            slots += Math.Max(1, node.Slots);
        }

        var mean = slots > 0 ? weights / slots : 0;
        for (var i = 0; i < nodes.Length; i++)
        {
            ref readonly var node = ref nodes[i];
            _mixes[i] = FrozenHash.Mix(~(ulong)node.Id.Value);
            _runFactors[i] = FactorOf(node, mean);
            LowestFactor = i == 0 ? _runFactors[i] : Math.Min(LowestFactor, _runFactors[i]);
            Fingerprint = FrozenHash.Mix(Fingerprint ^ _mixes[i]);
            Fingerprint ^= BitConverter.DoubleToUInt64Bits(node.Weight);
        }

        Fingerprint = FrozenHash.Mix(Fingerprint);
    }

    /// <summary>A hash of the nodes and their weights.</summary>
    public ulong Fingerprint { get; }

    /// <summary>
    /// The lowest <see cref="RunFactor"/> in the cluster, which is that of the fastest node.
    /// </summary>
    public float LowestFactor { get; } = 1;

    /// <summary>
    /// Returns a node's expected run time relative to the cluster's average. For example, a node with
    /// twice the average weight per slot has the factor 0.5.
    /// </summary>
    public float RunFactor(int node) => _runFactors[node];

    /// <summary>
    /// Returns the precomputed hash of a node's id, which <see cref="Straw2.Hash"/> combines with the
    /// hash of a key.
    /// </summary>
    public ulong Mix(int node) => _mixes[node];

    private static float FactorOf(in NodeView node, double mean)
    {
        var own = node.Weight / Math.Max(1, node.Slots);
        return own > 0 && double.IsFinite(own) && double.IsFinite(mean)
            ? Math.Clamp((float)(mean / own), FactorMin, FactorMax)
            : 1;
    }
}
