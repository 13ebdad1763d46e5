using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// The in-memory queue of one function's events in one partition. Not thread-safe: callers must
/// hold the lane's lock.
/// </summary>
/// <remarks>
/// An event is either ready or blocked. It is blocked while another event holds its ordering key.
/// Blocked events can use at most half of the queue's memory. Events that do not fit stay on disk
/// until there is room.
/// </remarks>
internal sealed class LaneQueue(int memoryMax, int bytesMax)
{
    private readonly LaneFrontier _frontier = new();
    private readonly SpilledKeys _spilled = new();
    private readonly PriorityQueue<PendingEvent, (byte, ulong, int)> _ready = new();

    // Events that already hold their ordering key. They run first.
    private readonly Queue<PendingEvent> _next = new();

    // Number of events in _ready for each ordering key. Later events must not overtake them.
    private readonly Dictionary<KvKey, int> _readyOfKey = [];
    private long _readyBytes;

    public OrderingKeys Keys { get; } = new(memoryMax, bytesMax);

    public LaneCursors Cursors => field ??= new(_frontier, _spilled);

    /// <summary>Number of events in memory that are waiting to run.</summary>
    public int Count => _ready.Count + _next.Count + Keys.Count;

    /// <summary>Estimated size in bytes of the events in memory that are waiting to run.</summary>
    public long Bytes => _readyBytes + Keys.Bytes;

    /// <summary>
    /// Time at which the oldest event began to wait, in Unix milliseconds. 0 if no event waits.
    /// </summary>
    public long OldestMs =>
        _ready
            .UnorderedItems.Select(item => item.Element)
            .Concat(_next)
            .Concat(Keys.Waiting)
            .Select(pending => pending.SinceMs)
            .DefaultIfEmpty()
            .Min();

    /// <summary>
    /// Number of ready events. Some of them may still have to wait for their ordering key.
    /// </summary>
    public int ReadyCount => _ready.Count + _next.Count;

    /// <summary>Number of events that already hold their ordering key.</summary>
    public int NextCount => _next.Count;

    /// <summary>Number of ordering keys with events that were left on disk to save memory.</summary>
    public int SpilledKeyCount => _spilled.Count;

    /// <summary>Whether events wait in memory or on disk.</summary>
    public bool HasBacklog => Count > 0 || _frontier.IsSpilled || SpilledKeyCount > 0;

    /// <summary>Whether events wait on disk and this queue has room for them.</summary>
    public bool NeedsRead =>
        _spilled.HasPendingLoads
        || (_frontier.IsSpilled && ReadyCount <= memoryMax / 4 && _readyBytes <= bytesMax / 4);

    /// <summary>
    /// Whether the next read from disk must load the events of a single ordering key. Blocked events
    /// stay on disk when too many are in memory, and are loaded later, one key at a time.
    /// </summary>
    public bool NeedsKeyRead => _spilled.HasPendingLoads;

    /// <summary>Maximum number of events and bytes in one read from disk.</summary>
    public LaneReadLimit ReadMax { get; } =
        new(Math.Max(1, memoryMax / 4), Math.Max(1, bytesMax / 4));

    /// <summary>
    /// Queues an event that was just committed. Does nothing if the queue is full, or if the event
    /// was already read from disk.
    /// </summary>
    /// <returns>Whether the event was taken into memory.</returns>
    public bool Committed(PendingEvent pending)
    {
        // An event that needs the key's old value must be read from disk later, because only the
        // event's stored record contains that value.
        var isWhole = (pending.Record.Flags & EventFlags.WantsOldValue) == 0;
        var hasRoom = Count < memoryMax && Bytes + pending.Bytes <= bytesMax;
        var isTaken = _frontier.TryAdvance(pending.Position, hasRoom && isWhole);
        if (isTaken)
        {
            Enqueue(pending);
        }

        return isTaken;
    }

    /// <summary>
    /// Sets the initial state after a restart: all events are on disk and none is in memory.
    /// </summary>
    public void BeginSpilled() => _frontier.BeginSpilled();

    /// <summary>
    /// Starts reading events from disk. Returns the position to read after. Events that are
    /// committed during the read may be missing from the page.
    /// </summary>
    public EventPosition BeginRead() => _frontier.BeginRead();

    /// <summary>
    /// Queues the events of a page that was read from disk. Calls <paramref name="isNew"/> for each
    /// event that was not in memory before.
    /// </summary>
    public void EndRead(in EventPage page, Action<PendingEvent> isNew)
    {
        foreach (var pending in page.Events)
        {
            if (_frontier.TryAdvanceByRead(pending.Position))
            {
                isNew(pending);
                Enqueue(pending);
            }
        }

        _frontier.EndRead(page.Last, page.IsLast);
    }

    /// <summary>
    /// Starts to read the events of one ordering key that were left on disk to save memory.
    /// </summary>
    public SpilledKeyRead BeginKeyRead() => _spilled.BeginRead(_frontier);

    /// <summary>
    /// Ends a read that <see cref="BeginKeyRead"/> started. Queues the events in
    /// <paramref name="page"/> that have the requested ordering key. Events that do not fit stay on
    /// disk.
    /// </summary>
    public void EndKeyRead(in SpilledKeyRead read, in EventPage page)
    {
        EventPosition? rest =
            page.IsLast || !read.Covers(page.Last) ? null : LaneCursors.NextPosition(page.Last);
        var room = Keys.IsAtCountMax ? 1 : Keys.EventsPerKeyMax;
        foreach (var pending in page.Events)
        {
            if (!read.Covers(pending.Position))
            {
                break;
            }

            if (pending.OrderingKey != read.Key)
            {
                continue;
            }

            if (room-- == 0 || (Keys.IsAtBytesMax && Keys.CountOf(read.Key) > 0))
            {
                rest = pending.Position;
                break;
            }

            _frontier.BandOf(pending.Position.Priority).Outstanding.AddLate(pending.Position);
            Keys.Block(pending);
        }

        _spilled.EndRead(rest);
        TransferKey(read.Key);
    }

    /// <summary>
    /// Ends a read from <see cref="BeginKeyRead"/> that has failed, so that the read is repeated.
    /// </summary>
    public void AbandonKeyRead(in SpilledKeyRead read)
    {
        _spilled.EndRead(read.Start);
        TransferKey(read.Key);
    }

    /// <summary>
    /// Reserves the ordering key for an event that waits for its retry, unless another event holds
    /// the key.
    /// </summary>
    public void Hold(PendingEvent pending) => pending.HoldsKey = Keys.TryHold(pending);

    /// <summary>
    /// Queues an event that is due. The event runs as soon as its ordering key is free.
    /// </summary>
    public void EnqueueDue(PendingEvent pending)
    {
        if (!pending.HoldsKey)
        {
            Hold(pending);
        }

        if (pending.HoldsKey)
        {
            MakeNext(pending);
        }
        else
        {
            Keys.Block(pending);
        }
    }

    /// <summary>Adds a delayed message that has become ready, ordered by its priority.</summary>
    public void EnqueueDelayed(PendingEvent pending)
    {
        if (Keys.IsHeld(pending))
        {
            Keys.Block(pending);
            return;
        }

        MakeReady(pending);
    }

    /// <summary>
    /// Takes the next event whose ordering key is not held by another event. Returns false if there
    /// is none.
    /// </summary>
    /// <param name="onlyHeld">Whether to take only events that hold their ordering key.</param>
    /// <param name="pending">The event.</param>
    public bool TryTake(bool onlyHeld, [NotNullWhen(true)] out PendingEvent? pending)
    {
        while (_next.TryDequeue(out pending))
        {
            _readyBytes -= pending.Bytes;
            // A parked event keeps its ordering key and does not run.
            if (!pending.IsParked)
            {
                pending.FollowsSameKey = false;
                return true;
            }
        }

        while (!onlyHeld && _ready.Count > 0)
        {
            pending = TakeReady();
            _readyBytes -= pending.Bytes;
            if (Keys.TryHold(pending))
            {
                (pending.HoldsKey, pending.FollowsSameKey) = (true, false);
                return true;
            }

            BlockOrSpill(pending);
        }

        pending = null;
        return false;
    }

    /// <summary>
    /// Adds events to a batch that already contains its first event. Later events with the same
    /// ordering key are added first, then events with other keys. Events that failed before are not
    /// added, because they run alone.
    /// </summary>
    public void FillBatch(List<PendingEvent> batch, int eventsMax, bool onlyHeld)
    {
        // The ordering keys that this batch holds. The set is created on first use.
        HashSet<KvKey>? keys = null;
        TakeSameKey(batch, batch[0], eventsMax);
        while (batch.Count < eventsMax)
        {
            var isHeld = _next.TryPeek(out var next);
            if (isHeld && next!.IsParked)
            {
                _next.Dequeue();
                _readyBytes -= next.Bytes;
                continue;
            }

            if (!isHeld && (onlyHeld || !_ready.TryPeek(out next, out _)))
            {
                return;
            }

            if (!batch[0].SharesBatch(next!))
            {
                return;
            }

            _readyBytes -= next!.Bytes;
            if (isHeld)
            {
                batch.Add(_next.Dequeue());
                next!.FollowsSameKey = false;
                keys?.Add(next.OrderingKey);
                TakeSameKey(batch, next, eventsMax);
                continue;
            }

            TakeReady();
            if (Keys.TryHold(next))
            {
                // No event held the ordering key, so no other events are waiting for it.
                (next.HoldsKey, next.FollowsSameKey) = (true, false);
                batch.Add(next);
                keys?.Add(next.OrderingKey);
                continue;
            }

            keys ??= [.. batch.Select(item => item.OrderingKey)];
            if (keys.Contains(next.OrderingKey) && IsFirstOfKey(next.OrderingKey))
            {
                TakeSameKey(batch, next);
            }
            else
            {
                BlockOrSpill(next);
            }
        }
    }

    /// <summary>
    /// Puts an event back into the queue, where the event waits until its ordering key is free.
    /// </summary>
    public void ReturnBlocked(PendingEvent pending)
    {
        pending.HoldsKey = false;
        pending.FollowsSameKey = false;
        Keys.Block(pending);
    }

    /// <summary>
    /// Queues an event that already holds its ordering key, so that it runs next.
    /// </summary>
    public void ReturnHeld(PendingEvent pending) => MakeNext(pending);

    /// <summary>Passes the ordering key of an ended event to the next waiting event.</summary>
    public void Release(PendingEvent pending)
    {
        pending.HoldsKey = false;
        if (Keys.IsHeld(pending))
        {
            TransferKey(pending.OrderingKey);
        }
    }

    /// <summary>Passes the ordering keys of a finished batch to the next waiting events.</summary>
    public void Release(IReadOnlyList<PendingEvent> batch)
    {
        // Several events in a batch can share an ordering key. Only the first of them releases the
        // key. Iterate in reverse, so that the later events are no longer marked as holding the key
        // when it is released.
        for (var index = batch.Count - 1; index >= 0; index--)
        {
            var pending = batch[index];
            if (pending.FollowsSameKey)
            {
                (pending.FollowsSameKey, pending.HoldsKey) = (false, false);
            }
            else
            {
                Release(pending);
            }
        }
    }

    private bool MustWait(PendingEvent pending) =>
        Keys.IsHeld(pending) && !_readyOfKey.ContainsKey(pending.OrderingKey);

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

            Keys.Block(pending);
        }
        else
        {
            MakeReady(pending);
        }

        _frontier.BandOf(position.Priority).Outstanding.Add(position);
    }

    private bool IsFirstOfKey(in KvKey key) => !_spilled.Contains(key) && Keys.CountOf(key) == 0;

    /// <summary>
    /// Returns whether further events that wait for the given ordering key must stay on disk instead
    /// of being queued in memory.
    /// </summary>
    private bool MustSpill(in KvKey key) =>
        _spilled.Contains(key)
        || Keys.IsAtCountMax
        || Keys.IsAtBytesMax
        || Keys.CountOf(key) >= Keys.EventsPerKeyMax;

    private void BlockOrSpill(PendingEvent pending)
    {
        // A scan later reloads the spilled events from disk, but it reads only events in the Ready
        // state. Events in other states must therefore stay in memory.
        if (pending.State != EventState.Ready || !MustSpill(pending.OrderingKey))
        {
            Keys.Block(pending);
            return;
        }

        _frontier.BandOf(pending.Position.Priority).Outstanding.Remove(pending.Position);
        _spilled.Add(pending.OrderingKey, pending.Position);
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

    /// <summary>
    /// Passes a held ordering key to the next event, or releases the key if no event waits for it.
    /// </summary>
    private void TransferKey(in KvKey key)
    {
        if (Keys.TakeNext(key) is { } next)
        {
            next.HoldsKey = true;
            MakeNext(next);
        }
        else if (_spilled.Contains(key))
        {
            _spilled.RequestLoad(key);
        }
        else
        {
            Keys.Release(key);
        }
    }

    private void TakeSameKey(List<PendingEvent> batch, PendingEvent first, int eventsMax)
    {
        while (
            first.IsOrdered
            && batch.Count < eventsMax
            && Keys.TakeNext(first.OrderingKey, batch[0]) is { } next
        )
        {
            TakeSameKey(batch, next);
        }
    }

    private static void TakeSameKey(List<PendingEvent> batch, PendingEvent next)
    {
        next.HoldsKey = true;
        next.FollowsSameKey = true;
        batch.Add(next);
    }
}
