using System.Diagnostics.CodeAnalysis;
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
internal sealed partial class LaneQueue(int memoryMax, int bytesMax)
{
    private readonly LaneFrontier _frontier = new();
    private readonly SpilledKeys _spilled = new();
    private readonly PriorityQueue<PendingEvent, (byte, ulong, int)> _ready = new();

    // Events that already hold their ordering key. They run first.
    private readonly Queue<PendingEvent> _next = new();

    // The ordering keys in use, each with its queue of waiting events. The queue is null if no event
    // waits for the key.
    private readonly Dictionary<KvKey, PriorityQueue<PendingEvent, (ulong, int)>?> _held = [];
    private readonly int _blockedMax = Math.Max(1, memoryMax / 2);
    private readonly int _blockedOfKeyMax = Math.Max(1, memoryMax / 4);
    private readonly int _blockedBytesMax = Math.Max(1, bytesMax / 2);
    private int _blocked;
    private long _blockedBytes;
    private long _readyBytes;
    private int _endedSinceCursor;

    /// <summary>Number of ended events after which <see cref="AddCursors"/> must be called.</summary>
    public const int EventsPerCursor = 1_024;

    /// <summary>Number of events in memory that are waiting to run.</summary>
    public int Count => _ready.Count + _next.Count + _blocked;

    /// <summary>Estimated size in bytes of the events in memory that are waiting to run.</summary>
    public long Bytes => _readyBytes + _blockedBytes;

    /// <summary>
    /// Time at which the oldest event began to wait, in Unix milliseconds. 0 if no event waits.
    /// </summary>
    public long OldestMs =>
        _ready
            .UnorderedItems.Select(item => item.Element)
            .Concat(_next)
            .Concat(
                _held
                    .Values.OfType<PriorityQueue<PendingEvent, (ulong, int)>>()
                    .SelectMany(waiting => waiting.UnorderedItems.Select(item => item.Element))
            )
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
            page.IsLast || !read.Covers(page.Last) ? null : NextPosition(page.Last);
        var room = _blocked < _blockedMax ? _blockedOfKeyMax : 1;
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

            if (room-- == 0 || (_blockedBytes >= _blockedBytesMax && _held[read.Key]?.Count > 0))
            {
                rest = pending.Position;
                break;
            }

            _frontier.BandOf(pending.Position.Priority).Outstanding.AddLate(pending.Position);
            Block(pending);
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
    public void Hold(PendingEvent pending) =>
        pending.HoldsKey = !pending.IsOrdered || _held.TryAdd(pending.OrderingKey, null);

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
            Block(pending);
        }
    }

    /// <summary>Adds a delayed message that has become ready, ordered by its priority.</summary>
    public void EnqueueDelayed(PendingEvent pending)
    {
        if (pending.IsOrdered && _held.ContainsKey(pending.OrderingKey))
        {
            Block(pending);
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
            if (!pending.IsOrdered || _held.TryAdd(pending.OrderingKey, null))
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
    public void FillWindow(List<PendingEvent> window, int eventsMax, bool onlyHeld)
    {
        // The ordering keys that this batch holds. The set is created on first use.
        HashSet<KvKey>? keys = null;
        TakeSameKey(window, window[0], eventsMax);
        while (window.Count < eventsMax)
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

            if (!window[0].SharesWindow(next!))
            {
                return;
            }

            _readyBytes -= next!.Bytes;
            if (isHeld)
            {
                window.Add(_next.Dequeue());
                next!.FollowsSameKey = false;
                keys?.Add(next.OrderingKey);
                TakeSameKey(window, next, eventsMax);
                continue;
            }

            TakeReady();
            if (!next!.IsOrdered || _held.TryAdd(next.OrderingKey, null))
            {
                // No event held the ordering key, so no other events are waiting for it.
                (next.HoldsKey, next.FollowsSameKey) = (true, false);
                window.Add(next);
                keys?.Add(next.OrderingKey);
                continue;
            }

            keys ??= [.. window.Select(item => item.OrderingKey)];
            if (keys.Contains(next.OrderingKey) && IsFirstOfKey(next.OrderingKey))
            {
                TakeSameKey(window, next);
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
        Block(pending);
    }

    /// <summary>
    /// Queues an event that already holds its ordering key, so that it runs next.
    /// </summary>
    public void ReturnHeld(PendingEvent pending) => MakeNext(pending);

    /// <summary>Passes the ordering key of an ended event to the next waiting event.</summary>
    public void Release(PendingEvent pending)
    {
        pending.HoldsKey = false;
        if (pending.IsOrdered && _held.ContainsKey(pending.OrderingKey))
        {
            TransferKey(pending.OrderingKey);
        }
    }

    /// <summary>Passes the ordering keys of a finished batch to the next waiting events.</summary>
    public void Release(IReadOnlyList<PendingEvent> window)
    {
        // Several events in a batch can share an ordering key. Only the first of them releases the
        // key. Iterate in reverse, so that the later events are no longer marked as holding the key
        // when it is released.
        for (var index = window.Count - 1; index >= 0; index--)
        {
            var pending = window[index];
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

    /// <summary>
    /// Stops tracking a deleted event. Returns whether <see cref="AddCursors"/> must be called.
    /// </summary>
    public bool Untrack(PendingEvent pending)
    {
        if (
            pending.State != EventState.Ready
            || !_frontier.TryFind(pending.Position.Priority, out var band)
        )
        {
            return false;
        }

        band.Outstanding.Remove(pending.Position);
        if (++_endedSinceCursor < EventsPerCursor)
        {
            return false;
        }

        _endedSinceCursor = 0;
        return true;
    }

    /// <summary>
    /// Adds the function's cursors to a commit. A cursor is a position below which the function has
    /// no ready events.
    /// </summary>
    public void AddCursors(Commit commit, ReadOnlySpan<byte> function)
    {
        foreach (var band in _frontier.Bands)
        {
            if (band.Last.Revision == 0)
            {
                continue;
            }

            var lowest = band.Outstanding.Lowest is { } known
                ? band.Last with
                {
                    Revision = known.Revision,
                    Ordinal = known.Ordinal,
                }
                : NextPosition(band.Last);
            if (
                _spilled.TryFindLowest(band.Priority, out var passed)
                && (passed.Value.Revision, passed.Value.Ordinal).CompareTo(
                    (lowest.Revision, lowest.Ordinal)
                ) < 0
            )
            {
                lowest = passed.Value;
            }

            commit.Cursor(function, lowest);
        }
    }

    private static EventPosition NextPosition(in EventPosition position) =>
        position with
        {
            Ordinal = position.Ordinal + 1,
        };
}
