using System.Diagnostics.CodeAnalysis;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Tracks ordering keys whose waiting events do not all fit into memory. The excess events stay on
/// disk, so that they do not delay other keys. The lane loads them when their key has no events left
/// in memory. Not thread-safe: callers must hold the lane's lock.
/// </summary>
internal sealed class SpilledKeys
{
    // For each ordering key and priority, the position of the first event that was left on disk.
    private readonly Dictionary<KvKey, SortedList<byte, EventPosition>> _from = [];
    private readonly Queue<KvKey> _pendingLoads = new();
    private SpilledKeyRead? _reading;

    public int Count => _from.Count;

    /// <summary>Whether any ordering key is waiting for its next events to be loaded from disk.</summary>
    public bool HasPendingLoads => _pendingLoads.Count > 0;

    public bool Contains(in KvKey key) => _from.ContainsKey(key);

    /// <summary>Records that an event with the given ordering key was left on disk.</summary>
    public void Add(in KvKey key, in EventPosition position)
    {
        if (!_from.TryGetValue(key, out var from))
        {
            _from.Add(key, from = []);
        }

        if (!from.TryGetValue(position.Priority, out var known) || IsBelow(position, known))
        {
            from[position.Priority] = position;
        }
    }

    /// <summary>Requests the next events of a key that has no more events in memory.</summary>
    public void RequestLoad(in KvKey key) => _pendingLoads.Enqueue(key);

    /// <summary>
    /// Starts to load events from disk for the next key queued by <see cref="RequestLoad"/>. Each
    /// read covers events of one priority.
    /// </summary>
    public SpilledKeyRead BeginRead(LaneFrontier frontier)
    {
        var key = _pendingLoads.Dequeue();
        var from = _from[key];
        var start = from.Values[0];
        from.RemoveAt(0);
        var read = new SpilledKeyRead(key, start, frontier.BandOf(start.Priority).Last);
        _reading = read;
        return read;
    }

    /// <summary>
    /// Ends the read that <see cref="BeginRead"/> started. <paramref name="rest"/> is the position at
    /// which a later read must continue to load the key's events. Null means that the read loaded all
    /// of the key's events in its range.
    /// </summary>
    public void EndRead(EventPosition? rest)
    {
        var key = _reading!.Value.Key;
        _reading = null;
        if (rest is { } position)
        {
            Add(key, position);
        }

        if (_from[key].Count == 0)
        {
            _from.Remove(key);
        }
    }

    /// <summary>
    /// Finds the position of the first event with the given priority that was left on disk. Returns
    /// false if there is no such event.
    /// </summary>
    public bool TryFindLowest(byte priority, [NotNullWhen(true)] out EventPosition? lowest)
    {
        lowest = _reading?.Start.Priority == priority ? _reading.Value.Start : null;
        foreach (var from in _from.Values)
        {
            if (
                from.TryGetValue(priority, out var position)
                && (lowest is not { } low || IsBelow(position, low))
            )
            {
                lowest = position;
            }
        }

        return lowest is not null;
    }

    private static bool IsBelow(in EventPosition one, in EventPosition other) =>
        (one.Revision, one.Ordinal).CompareTo((other.Revision, other.Ordinal)) < 0;
}

/// <summary>Range of events to load from disk for one ordering key.</summary>
/// <param name="Key">The ordering key.</param>
/// <param name="Start">Position of the key's first event that was left on disk.</param>
/// <param name="End">
/// Highest position that the lane had loaded when this read started. The lane loads later events with
/// its regular reads.
/// </param>
internal readonly record struct SpilledKeyRead(KvKey Key, EventPosition Start, EventPosition End)
{
    /// <summary>
    /// Position just before <see cref="Start"/>, used as the exclusive lower bound.
    /// </summary>
    public EventPosition After =>
        Start.Ordinal > 0
            ? Start with
            {
                Ordinal = Start.Ordinal - 1,
            }
            : Start with
            {
                Revision = Start.Revision - 1,
                Ordinal = int.MaxValue,
            };

    public bool Covers(in EventPosition position) =>
        position.Priority == End.Priority
        && (position.Revision, position.Ordinal).CompareTo((End.Revision, End.Ordinal)) <= 0;
}
