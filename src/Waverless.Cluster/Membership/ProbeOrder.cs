namespace Waverless.Cluster.Membership;

/// <summary>
/// Selects the next node to probe. Suspected nodes that need verification come first. Regular probes
/// alternate between two groups: this node's successors on the hash ring, and all members in random
/// order.
/// </summary>
internal sealed class ProbeOrder(MemberTable table, Random random)
{
    /// <summary>
    /// Number of this node's successors on the hash ring that are probed more often than the rest of
    /// the cluster.
    /// </summary>
    private const int SuccessorCount = 2;

    private readonly Queue<NodeId> _urgent = new();
    private readonly List<NodeId> _round = [];
    private int _next;
    private int _rotation;

    /// <summary>
    /// Inserts a new node at a random position among the nodes that are still to be probed.
    /// </summary>
    public void Add(NodeId node) => _round.Insert(random.Next(_next, _round.Count + 1), node);

    /// <summary>Queues a node to be probed ahead of the regular order.</summary>
    public void Prioritize(NodeId node)
    {
        if (!_urgent.Contains(node))
        {
            _urgent.Enqueue(node);
        }
    }

    public MemberEntry? Next(Func<MemberEntry, bool> fits)
    {
        while (_urgent.TryDequeue(out var urgent))
        {
            if (table.TryGet(urgent, out var entry) && entry.IsPresent && fits(entry))
            {
                return entry;
            }
        }

        _rotation = (_rotation + 1) % (2 * SuccessorCount);
        if (
            _rotation % 2 == 0
            && table.Successor(_rotation / 2) is { } successor
            && fits(successor)
        )
        {
            return successor;
        }

        return NextInRound(fits);
    }

    private MemberEntry? NextInRound(Func<MemberEntry, bool> fits)
    {
        for (var tries = _round.Count - _next + table.Count; tries >= 0; tries--)
        {
            if (_next >= _round.Count)
            {
                if (!TryBeginRound())
                {
                    return null;
                }
            }

            if (table.TryGet(_round[_next++], out var entry) && entry.IsPresent && fits(entry))
            {
                return entry;
            }
        }

        return null;
    }

    private bool TryBeginRound()
    {
        _round.Clear();
        _next = 0;
        foreach (var entry in table.All)
        {
            if (entry.IsPresent)
            {
                _round.Insert(random.Next(_round.Count + 1), entry.Id);
            }
        }

        return _round.Count > 0;
    }
}
