namespace Waverless.Events;

/// <summary>
/// Tracks a lane's postponed events until they finish, so that an event is not queued twice when it
/// is read from disk again. Not thread-safe: callers must hold the lane's lock.
/// </summary>
internal sealed class PostponedEvents(int countMax, int bytesMax)
{
    private readonly Dictionary<(ulong Revision, int Ordinal), PendingEvent> _known = [];

    // Events that ended during the current read. The page that is being read may still contain
    // them. Null if no read is running.
    private HashSet<(ulong Revision, int Ordinal)>? _removedInRead;

    public int Count => _known.Count;

    /// <summary>Estimated size of the events in memory, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Whether the number or total size of the postponed events has reached its limit. The lane then
    /// starts no new events, because there would be no room for their retries.
    /// </summary>
    public bool IsFull => _known.Count >= countMax || Bytes >= bytesMax;

    /// <summary>Whether another page of events from disk fits within the memory limits.</summary>
    public bool HasRoomToRead =>
        _known.Count <= countMax - ReadMax.Events && Bytes <= bytesMax - ReadMax.Bytes;

    /// <summary>Maximum number and total size of the events in one read from disk.</summary>
    public LaneReadLimit ReadMax { get; } =
        new(Math.Clamp(countMax / 4, 1, 1_024), Math.Max(1, bytesMax / 4));

    public void Add(PendingEvent pending)
    {
        _known.Remove(Key(pending), out var former);
        _known.Add(Key(pending), pending);
        Bytes += pending.Bytes - (former?.Bytes ?? 0);
    }

    /// <summary>
    /// Adds an event that was read from disk. Returns false if the event is already in memory or
    /// has ended.
    /// </summary>
    public bool AddRead(PendingEvent pending)
    {
        if (_removedInRead?.Contains(Key(pending)) == true || !_known.TryAdd(Key(pending), pending))
        {
            return false;
        }

        Bytes += pending.Bytes;
        return true;
    }

    /// <summary>Returns whether the given object is the latest version of the event.</summary>
    public bool IsCurrent(PendingEvent pending) =>
        _known.TryGetValue(Key(pending), out var known) && known == pending;

    public void Remove(PendingEvent pending)
    {
        Bytes -= _known.Remove(Key(pending), out var former) ? former.Bytes : 0;
        _removedInRead?.Add(Key(pending));
    }

    public void BeginRead() => _removedInRead = [];

    public void EndRead() => _removedInRead = null;

    private static (ulong, int) Key(PendingEvent pending) =>
        (pending.Position.Revision, pending.Position.Ordinal);
}
