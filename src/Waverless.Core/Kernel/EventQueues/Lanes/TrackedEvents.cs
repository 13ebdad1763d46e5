namespace Waverless.Events;

/// <summary>All events of a lane that are in memory and whose records are not deleted yet.</summary>
internal sealed class TrackedEvents
{
    // The positions are copied, so that a search does not visit the events.
    private readonly List<(CommitOrder Order, int Band, PendingEvent Event)> _items = [];

    public int Count => _items.Count;

    public IEnumerable<PendingEvent> All => _items.Select(item => item.Event);

    public void Add(PendingEvent pending)
    {
        pending.Slot = _items.Count;
        _items.Add(
            (
                pending.Order,
                pending.State == EventState.Ready ? pending.Position.Priority : -1,
                pending
            )
        );
    }

    public void Remove(PendingEvent pending)
    {
        var last = _items[pending.Slot] = _items[^1];
        last.Event.Slot = pending.Slot;
        _items.RemoveAt(_items.Count - 1);
    }

    public PendingEvent? Find(CommitOrder order) => _items.Find(item => item.Order == order).Event;

    /// <summary>Returns the first record of a band that is not deleted, ignoring spilled ranges.</summary>
    public CommitOrder LowestOf(LaneBand band)
    {
        var lowest = band.Seen.Next;
        foreach (var item in _items)
        {
            lowest = item.Band == band.Priority ? CommitOrder.Min(lowest, item.Order) : lowest;
        }

        return lowest;
    }
}
