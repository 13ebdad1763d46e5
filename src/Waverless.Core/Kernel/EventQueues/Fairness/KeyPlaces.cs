namespace Waverless.Events;

/// <summary>The parts of a lane's stored ready events that can contain some fairness keys.</summary>
internal sealed class KeyPlaces(List<(byte, CommitOrder, CommitOrder)> spans)
{
    private readonly List<(byte Priority, CommitOrder From, CommitOrder Last)> _spans =
    [
        .. spans.Order(),
    ];
    private int _next;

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
