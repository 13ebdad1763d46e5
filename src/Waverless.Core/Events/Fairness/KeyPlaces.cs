namespace Waverless.Events;

/// <summary>The parts of a lane's stored ready events that can contain some fairness keys.</summary>
internal sealed class KeyPlaces
{
    private readonly List<(byte Priority, CommitOrder From, CommitOrder Last)> _spans = [];
    private int _next;

    /// <summary>Returns where the ready events of keys are stored. Null if that is unknown.</summary>
    public static KeyPlaces? Of(FunctionQueue queue, int partition, Func<string, bool> isWanted)
    {
        var places = new KeyPlaces();
        lock (queue.Lock)
        {
            if (
                queue.Lanes.Find(one => one.Inbox.Id.Number == partition)
                is not { Spill.HasUnknownBands: false } lane
            )
            {
                return null;
            }

            var shares = lane
                .Spill.Bands.SelectMany(band => band.Shares.Values)
                .Where(share => share.Account.Key is { } key && isWanted(key))
                .ToHashSet();
            places._spans.AddRange([
                .. from pending in lane.Events.Tracked.All
                where pending.State == EventState.Ready && shares.Contains(pending.Share!)
                select (pending.Position.Priority, pending.Order, pending.Order),
                .. from range in lane.Spill.Ranges
                where shares.Contains(range.Share)
                select (range.Share.Priority, range.From, range.Last),
                .. from band in lane.Spill.Bands
                where band.HasUnseen
                select (band.Priority, band.Seen.Next, new CommitOrder(ulong.MaxValue, 0)),
            ]);
        }

        places._spans.Sort();
        return places;
    }

    /// <summary>Skips the events of other keys. Returns null if the keys have no later event.</summary>
    /// <param name="after">The last position that was read. It must not decrease between calls.</param>
    /// <returns>The position after which to read, and whether only one event is expected there.</returns>
    public (EventPosition After, bool IsSingle)? Seek(EventPosition after)
    {
        var read = (after.Priority, CommitOrder.Of(after));
        for (; _next < _spans.Count; _next++)
        {
            var (priority, from, last) = _spans[_next];
            if (read.CompareTo((priority, last)) < 0)
            {
                return (
                    read.CompareTo((priority, from)) < 0 ? from.Before(priority) : after,
                    from == last
                );
            }
        }

        return null;
    }
}
