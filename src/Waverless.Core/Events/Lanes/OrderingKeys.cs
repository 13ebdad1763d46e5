using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// The ordering keys that events of a lane hold, and the events in memory that wait for them. These events
/// use at most half of the lane's memory. Not thread-safe: callers must hold the lane's lock.
/// </summary>
internal sealed class OrderingKeys(int memoryMax, int bytesMax)
{
    // The ordering keys in use, each with its queue of waiting events. The queue is null if no event
    // waits for the key.
    private readonly Dictionary<KvKey, PriorityQueue<PendingEvent, (ulong, int)>?> _held = [];

    // Callbacks of running events that want to know when another event waits for their key.
    private readonly Dictionary<KvKey, Action> _watchers = [];

    /// <summary>Number of waiting events.</summary>
    public int Count { get; private set; }

    /// <summary>Estimated size of the waiting events.</summary>
    public long Bytes { get; private set; }

    public int EventsPerKeyMax { get; } = Math.Max(1, memoryMax / 4);

    public bool IsAtCountMax => Count >= Math.Max(1, memoryMax / 2);

    public bool IsAtBytesMax => Bytes >= Math.Max(1, bytesMax / 2);

    public IEnumerable<PendingEvent> Waiting =>
        _held
            .Values.OfType<PriorityQueue<PendingEvent, (ulong, int)>>()
            .SelectMany(waiting => waiting.UnorderedItems.Select(item => item.Element));

    /// <summary>Takes the key of an event. Returns false if another event holds the key.</summary>
    public bool TryHold(PendingEvent pending) =>
        !pending.IsOrdered || _held.TryAdd(pending.OrderingKey, null);

    public bool IsHeld(PendingEvent pending) =>
        pending.IsOrdered && _held.ContainsKey(pending.OrderingKey);

    public void Release(in KvKey key) => _held.Remove(key);

    /// <summary>Returns the number of events that wait for a held key.</summary>
    public int CountOf(in KvKey key) => _held[key]?.Count ?? 0;

    public void Block(PendingEvent pending)
    {
        var waiting = _held[pending.OrderingKey] ??= new();
        waiting.Enqueue(pending, (pending.Position.Revision, pending.Position.Ordinal));
        Count++;
        Bytes += pending.Bytes;
        if (_watchers.Count > 0 && _watchers.Remove(pending.OrderingKey, out var arrived))
        {
            arrived();
        }
    }

    /// <summary>Removes the first event that waits for a held key. Null if there is none.</summary>
    /// <param name="key">The key.</param>
    /// <param name="batchOf">Event whose batch the result must fit. Null for any event.</param>
    public PendingEvent? TakeNext(in KvKey key, PendingEvent? batchOf = null)
    {
        if (
            _held[key] is not { } waiting
            || !waiting.TryPeek(out var next, out _)
            || batchOf?.SharesBatch(next) == false
        )
        {
            return null;
        }

        Count--;
        Bytes -= next.Bytes;
        return waiting.Dequeue();
    }

    /// <summary>
    /// Returns the events in memory that wait for a held key, in order. Calls <paramref name="arrived"/>
    /// once when a further event begins to wait.
    /// </summary>
    public List<PendingEvent> Watch(in KvKey key, Action arrived)
    {
        _watchers[key] = arrived;
        return _held.GetValueOrDefault(key) is { Count: > 0 } waiting
            ?
            [
                .. waiting
                    .UnorderedItems.OrderBy(item => item.Priority)
                    .Select(item => item.Element),
            ]
            : [];
    }

    public void Unwatch(in KvKey key) => _watchers.Remove(key);
}
