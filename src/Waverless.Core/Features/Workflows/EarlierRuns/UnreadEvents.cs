namespace Waverless.Workflows;

/// <summary>The events of a history that arrived before the workflow's code waited for them.</summary>
internal readonly struct UnreadEvents()
{
    private readonly Dictionary<string, Queue<(int Position, HistoryItem Item)>> _byName = [];

    /// <summary>The events in the order of their arrival.</summary>
    public IEnumerable<HistoryItem> All =>
        _byName
            .Values.SelectMany(events => events)
            .OrderBy(one => one.Position)
            .Select(one => one.Item);

    public IEnumerable<KeyValuePair<string, int>> Counts =>
        _byName.Select(one => KeyValuePair.Create(one.Key, one.Value.Count));

    public void Add(int position, HistoryItem raised)
    {
        if (!_byName.TryGetValue(raised.Name, out var events))
        {
            _byName.Add(raised.Name, events = new());
        }

        events.Enqueue((position, raised));
    }

    /// <summary>Removes events until a wait accepts one, and returns that event. Null for none.</summary>
    public HistoryItem? Take(OpenStep wait, UnreadableEvents unreadable)
    {
        while (
            _byName.TryGetValue(wait.Item.Name, out var events) && events.TryDequeue(out var next)
        )
        {
            if (events.Count == 0)
            {
                _byName.Remove(wait.Item.Name);
            }

            if (wait.Accepts(next.Item))
            {
                return next.Item;
            }

            unreadable.Mark(next.Position);
        }

        return null;
    }
}
