using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>
/// An app's preferred order of nodes, computed from the app's name by weighted rendezvous hashing
/// (<see cref="Straw2"/>). In a large cluster, the order contains a subset of the nodes. Immutable.
/// </summary>
internal sealed class AppOrder
{
    private readonly int[] _nodes;
    private readonly float[] _scores;

    public AppOrder(ulong app, ClusterSnapshot cluster, ClusterLayout layout)
    {
        (App, Fingerprint) = (app, layout.Fingerprint);
        var nodes = cluster.Nodes.AsSpan();
        var count = Math.Min(nodes.Length, AdaptiveSettings.NodesMax);
        var first = nodes.Length > count ? (int)(app % (ulong)nodes.Length) : 0;
        _nodes = new int[count];
        _scores = new float[count];
        var weights = 0.0;
        for (var i = 0; i < count; i++)
        {
            _nodes[i] = (first + i) % nodes.Length;
            weights += nodes[_nodes[i]].Weight;
        }

        Scale = weights / count / FixedLog.One;
        for (var i = 0; i < count; i++)
        {
            _scores[i] = ScoreOf(nodes[_nodes[i]]);
        }

        Array.Sort(_scores, _nodes);
    }

    public ulong App { get; }

    /// <summary>Fingerprint of the set of nodes from which this ranking was computed.</summary>
    public ulong Fingerprint { get; }

    public ReadOnlySpan<int> Nodes => _nodes;

    /// <summary>
    /// The app's <see cref="Straw2"/> score for each node, scaled to a mean of about 1. Nodes with
    /// lower scores are preferred.
    /// </summary>
    public ReadOnlySpan<float> Scores => _scores;

    private double Scale { get; }

    /// <summary>
    /// Returns the app's scaled <see cref="Straw2"/> score for a node. Also works for nodes that are
    /// not in <see cref="Nodes"/>.
    /// </summary>
    public float ScoreOf(in NodeView node) =>
        (float)(Straw2.Score(App, node.Id.Value, node.Weight) * Scale);
}
