namespace Waverless.Cluster.Leases;

/// <summary>
/// Detects nodes that no longer renew their registration. Timeouts use only this node's clock, so
/// the nodes do not need synchronized clocks. Not thread-safe.
/// </summary>
internal sealed class LostNodes(ClusterDeadlines deadlines)
{
    private readonly Dictionary<NodeId, (RegisteredNode Node, TimeSpan Since)> _seen = [];
    private TimeSpan _last;

    /// <summary>
    /// Records the result of reading the registered nodes, and returns the nodes that must be
    /// removed.
    /// </summary>
    /// <param name="nodes">The registered nodes.</param>
    /// <param name="sent">Time at which the read was started.</param>
    /// <param name="received">Time at which the result was received.</param>
    public List<RegisteredNode> Find(
        IEnumerable<RegisteredNode> nodes,
        TimeSpan sent,
        TimeSpan received
    )
    {
        // A gap restarts the timeout of every node, because a database outage may have prevented renewals.
        var hasGap = received - _last > deadlines.SuspectTimeout;
        _last = received;
        var lost = new List<RegisteredNode>();
        var present = new HashSet<NodeId>();
        foreach (var node in nodes)
        {
            present.Add(node.Id);
            if (
                hasGap
                || !_seen.TryGetValue(node.Id, out var seen)
                || (seen.Node.Generation, seen.Node.Heartbeat) != (node.Generation, node.Heartbeat)
            )
            {
                _seen[node.Id] = (node, received);
            }
            else if (sent - seen.Since >= deadlines.LossDelay)
            {
                lost.Add(node);
            }
        }

        foreach (var gone in _seen.Keys.Except(present).ToList())
        {
            _seen.Remove(gone);
        }

        return lost;
    }

    /// <summary>Returns the time since a node was last seen to renew its registration.</summary>
    public TimeSpan TimeSinceRenewal(NodeId node) =>
        _seen.TryGetValue(node, out var seen) ? _last - seen.Since : TimeSpan.Zero;
}
