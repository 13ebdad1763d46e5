namespace Waverless.Cluster.Membership;

/// <summary>
/// A queue of updates that are each sent a limited number of times. Updates that were sent least
/// often come first. A new update about a node replaces the previous one.
/// </summary>
internal sealed class GossipQueue<T>(Func<T, int> bytesOf)
{
    private readonly Dictionary<NodeId, Item> _items = [];
    private readonly List<Queue<Item>> _bySent = [];

    public bool IsEmpty => _items.Count == 0;

    public int Count => _items.Count;

    /// <summary>Queues an update.</summary>
    /// <param name="node">The node that the update is about.</param>
    /// <param name="news">The update.</param>
    /// <param name="skip">
    /// Initial send count of the update. A higher value causes the update to be sent fewer times.
    /// </param>
    public void Add(NodeId node, T news, int skip = 0)
    {
        var item = new Item(node, news);
        if (_items.TryGetValue(node, out var old))
        {
            old.IsStale = true;
        }

        _items[node] = item;
        Level(skip).Enqueue(item);
    }

    public void Remove(NodeId node)
    {
        if (_items.Remove(node, out var item))
        {
            item.IsStale = true;
        }
    }

    /// <summary>
    /// Adds updates with a total size of at most <paramref name="bytes"/> to <paramref name="into"/>.
    /// An update is removed from the queue after it has been taken <paramref name="timesMax"/> times.
    /// </summary>
    public void Take(int bytes, int timesMax, List<KeyValuePair<NodeId, T>> into)
    {
        var first = into.Count;
        var moves = new List<(int Sent, Item Item)>();
        for (var sent = 0; sent < _bySent.Count; sent++)
        {
            var level = _bySent[sent];
            while (level.TryPeek(out var item))
            {
                if (item.IsStale)
                {
                    level.Dequeue();
                    continue;
                }

                var size = bytesOf(item.Update);
                if (size > bytes && into.Count > first)
                {
                    Requeue(moves, timesMax);
                    return;
                }

                bytes -= size;
                level.Dequeue();
                into.Add(new(item.Node, item.Update));
                moves.Add((sent + 1, item));
                if (bytes <= 0)
                {
                    Requeue(moves, timesMax);
                    return;
                }
            }
        }

        Requeue(moves, timesMax);
    }

    private void Requeue(List<(int Sent, Item Item)> moves, int timesMax)
    {
        foreach (var (sent, item) in moves)
        {
            if (sent < timesMax)
            {
                Level(sent).Enqueue(item);
            }
            else
            {
                _items.Remove(item.Node);
            }
        }
    }

    private Queue<Item> Level(int sent)
    {
        while (_bySent.Count <= sent)
        {
            _bySent.Add(new Queue<Item>());
        }

        return _bySent[sent];
    }

    private sealed class Item(NodeId node, T news)
    {
        public NodeId Node => node;

        public T Update => news;

        public bool IsStale { get; set; }
    }
}
