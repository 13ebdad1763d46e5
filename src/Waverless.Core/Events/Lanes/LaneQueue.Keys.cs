using System.Runtime.InteropServices;
using Waverless.Kv;

namespace Waverless.Events;

/// <content>Ensures that events with the same ordering key run in order.</content>
internal sealed partial class LaneQueue
{
    // Number of events in _ready for each ordering key. Later events must not overtake them.
    private readonly Dictionary<KvKey, int> _readyOfKey = [];

    // Callbacks of running events that want to know when another event waits for their key.
    private readonly Dictionary<KvKey, Action> _watchers = [];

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

    private bool MustWait(PendingEvent pending) =>
        pending.IsOrdered
        && _held.ContainsKey(pending.OrderingKey)
        && !_readyOfKey.ContainsKey(pending.OrderingKey);

    /// <summary>Removes the first ready event.</summary>
    private PendingEvent TakeReady()
    {
        var pending = _ready.Dequeue();
        if (
            pending.IsOrdered
            && _readyOfKey.Remove(pending.OrderingKey, out var count)
            && count > 1
        )
        {
            _readyOfKey.Add(pending.OrderingKey, count - 1);
        }

        return pending;
    }

    private void Enqueue(PendingEvent pending)
    {
        var position = pending.Position;
        if (MustWait(pending))
        {
            if (MustSpill(pending.OrderingKey))
            {
                _spilled.Add(pending.OrderingKey, position);
                return;
            }

            Block(pending);
        }
        else
        {
            MakeReady(pending);
        }

        _frontier.BandOf(position.Priority).Outstanding.Add(position);
    }

    private bool IsFirstOfKey(in KvKey key) =>
        !_spilled.Contains(key) && (_held[key]?.Count ?? 0) == 0;

    /// <summary>
    /// Returns whether further events that wait for the given ordering key must stay on disk instead
    /// of being queued in memory.
    /// </summary>
    private bool MustSpill(in KvKey key) =>
        _spilled.Contains(key)
        || _blocked >= _blockedMax
        || _blockedBytes >= _blockedBytesMax
        || _held[key]?.Count >= _blockedOfKeyMax;

    private void BlockOrSpill(PendingEvent pending)
    {
        // A scan later reloads the spilled events from disk, but it reads only events in the Ready
        // state. Events in other states must therefore stay in memory.
        if (pending.State != EventState.Ready || !MustSpill(pending.OrderingKey))
        {
            Block(pending);
            return;
        }

        _frontier.BandOf(pending.Position.Priority).Outstanding.Remove(pending.Position);
        _spilled.Add(pending.OrderingKey, pending.Position);
    }

    private void Block(PendingEvent pending)
    {
        var waiting = _held[pending.OrderingKey] ??= new();
        waiting.Enqueue(pending, (pending.Position.Revision, pending.Position.Ordinal));
        _blocked++;
        _blockedBytes += pending.Bytes;
        if (_watchers.Count > 0 && _watchers.Remove(pending.OrderingKey, out var arrived))
        {
            arrived();
        }
    }

    private void MakeReady(PendingEvent pending)
    {
        var position = pending.Position;
        _ready.Enqueue(pending, (position.Priority, position.Revision, position.Ordinal));
        _readyBytes += pending.Bytes;
        if (pending.IsOrdered)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_readyOfKey, pending.OrderingKey, out _)++;
        }
    }

    private void MakeNext(PendingEvent pending)
    {
        _next.Enqueue(pending);
        _readyBytes += pending.Bytes;
    }

    private void Unblocked(PendingEvent pending)
    {
        _blocked--;
        _blockedBytes -= pending.Bytes;
    }

    /// <summary>
    /// Passes a held ordering key to the next event, or releases the key if no event waits for it.
    /// </summary>
    private void TransferKey(in KvKey key)
    {
        if (_held[key] is { } waiting && waiting.TryDequeue(out var next, out _))
        {
            Unblocked(next);
            next.HoldsKey = true;
            MakeNext(next);
        }
        else if (_spilled.Contains(key))
        {
            _spilled.RequestLoad(key);
        }
        else
        {
            _held.Remove(key);
        }
    }

    private void TakeSameKey(List<PendingEvent> window, PendingEvent first, int eventsMax)
    {
        if (!first.IsOrdered || _held[first.OrderingKey] is not { } waiting)
        {
            return;
        }

        while (
            window.Count < eventsMax
            && waiting.TryPeek(out var next, out _)
            && window[0].SharesWindow(next)
        )
        {
            waiting.Dequeue();
            Unblocked(next);
            TakeSameKey(window, next);
        }
    }

    private static void TakeSameKey(List<PendingEvent> window, PendingEvent next)
    {
        next.HoldsKey = true;
        next.FollowsSameKey = true;
        window.Add(next);
    }
}
