using System.Text;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Holds the events of one function in one partition, until the <see cref="FunctionQueue"/> starts them.
/// Events with the same ordering key run in commit order. Thread-safe, unless a member requires the lock.
/// </summary>
internal sealed class FunctionLane : IDisposable
{
    /// <summary>Smallest number of ended events after which the lane stores its cursors.</summary>
    public const int EventsPerCursor = 1_024;

    private readonly EventParts _parts;
    private readonly PostponedEvents _postponed;
    private readonly LaneBatch _batch;
    private readonly LaneDelays _delays;

    // Shares that have left the schedule because this lane cannot start their events.
    private readonly HashSet<LaneShare> _withdrawn = [];
    private bool _wasClosed;
    private int _endedSinceCursor;
    private (ulong Version, PartitionKeySource? Source) _scope;

    public FunctionLane(PartitionInbox inbox, FunctionQueue queue, EventParts parts)
    {
        (Inbox, Queue, _parts) = (inbox, queue, parts);
        Utf8Function = Encoding.UTF8.GetBytes(Function);
        Events = new LaneQueue(this, queue.Schedule, parts.Bounds.LaneBytesMax);
        Spill = new LaneSpill(this, queue.Schedule, parts.Bounds);
        _postponed = new PostponedEvents(parts.Bounds.LanePostponedMax, parts.Bounds.LaneBytesMax);
        Reader = new LaneReader(this, parts, _postponed);
        _batch = new LaneBatch(this, parts, Events, _postponed);
        _delays = new LaneDelays(inbox, this, parts);
    }

    public PartitionInbox Inbox { get; }

    public FunctionQueue Queue { get; }

    public LaneQueue Events { get; }

    public LaneSpill Spill { get; }

    public LaneReader Reader { get; }

    public FunctionAddress Address => Queue.Address;

    public string Function => Address.Function;

    public byte[] Utf8Function { get; }

    /// <summary>Number of running invocations. Requires the lock.</summary>
    public int Running { get; set; }

    public bool IsDisposed { get; private set; }

    public long NowMs => _parts.NowMs;

    public long NextDelayedMs => _delays.NextMs;

    /// <summary>Whether no event of the lane is running.</summary>
    public bool IsIdle
    {
        get
        {
            using var locked = Queue.Lock.EnterScope();
            return Running == 0;
        }
    }

    /// <summary>Whether the lane is suspended until its app has room for dead letters.</summary>
    public bool IsSuspended
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Whether events wait in memory or on disk.</summary>
    public bool HasBacklog
    {
        get
        {
            using var locked = Queue.Lock.EnterScope();
            return Events.Count > 0 || Spill.Ranges.Count > 0 || Spill.HasUnseen;
        }
    }

    /// <summary>Whether the lane can start events. Requires the lock.</summary>
    public bool IsOpen => !Inbox.IsHeld && !IsSuspended && _batch.IsOpen;

    /// <summary>Takes the lock. When it is released, the drains and reads that are needed start.</summary>
    /// <param name="isAlive">False if the lane is disposed and must not change.</param>
    /// <param name="isByDrain">Whether the caller takes the next event itself.</param>
    public ChangeScope Change(out bool isAlive, bool isByDrain = false)
    {
        Queue.Lock.Enter();
        isAlive = !IsDisposed;
        return new ChangeScope(this, isByDrain);
    }

    /// <summary>Adds a newly committed event. Calls for the same partition never overlap.</summary>
    public void Committed(PendingEvent pending)
    {
        if (pending.State == EventState.Delayed)
        {
            _delays.Committed(pending);
            return;
        }

        using (Change(out var isAlive))
        {
            if (isAlive && pending.State != EventState.Due)
            {
                Spill.Committed(pending);
                return;
            }

            if (!isAlive || !TryAddRetry(pending))
            {
                return;
            }
        }

        WaitUntilDue(pending, pending.Position.DueMs);
    }

    /// <summary>Adds a stored retry, unless it is already in memory. Requires the lock.</summary>
    public bool TryAddRetry(PendingEvent pending)
    {
        if (!_postponed.IsNew(pending))
        {
            return false;
        }

        Scope(pending);
        Events.Track(pending, Spill.OpenShare(pending));
        _postponed.Add(pending);
        if (!Events.TryHold(pending) && pending.IsParked)
        {
            Events.Enqueue(pending);
        }

        Inbox.Recovered(pending);
        return true;
    }

    /// <summary>Adds the partition key of a message to its ordering key. Requires the lock.</summary>
    public void Scope(PendingEvent pending)
    {
        // Events that wait in memory or on disk must have the same ordering key as later events.
        if (
            _parts.Catalog.Current is var catalog
            && catalog.Version != _scope.Version
            && Spill.Ranges.Count + Events.Keys.Count == 0
        )
        {
            _scope = (
                catalog.Version,
                catalog.TryFind(Address.App, Function, out var found)
                    ? found.Manifest.PartitionBy
                    : null
            );
        }

        pending.ScopeOrder(_scope.Source);
    }

    /// <inheritdoc cref="LaneDelays.HasTaken"/>
    public bool HasTaken(EventPosition position) => _delays.HasTaken(position);

    /// <summary>Adds delayed messages that are due. From now on, they count toward the backlog.</summary>
    public void EnqueueDelayed(List<PendingEvent> due)
    {
        Inbox.AdjustBacklog(due.Count);
        using var change = Change(out var isAlive);
        foreach (var pending in isAlive ? due : [])
        {
            Scope(pending);
            Events.Add(pending, Spill.OpenShare(pending));
        }
    }

    /// <summary>Queues an event whose retry is due, unless it was dropped or rescheduled.</summary>
    public void EnqueueDue(PendingEvent pending)
    {
        using var change = Change(out var isAlive);
        if (isAlive && pending.IsPostponed)
        {
            Events.Enqueue(pending);
            _wasClosed |= !pending.HoldsKey;
            SkipBatchWindow();
        }
    }

    /// <summary>Returns the number and size of the lane's events in memory.</summary>
    public LaneCounts Counts()
    {
        var (delayed, bytes) = (_delays.Count, _delays.Bytes);
        using var locked = Queue.Lock.EnterScope();
        return new LaneCounts(Events.Count, _postponed.Count, delayed)
        {
            Bytes = Math.Max(bytes, Math.Max(Events.Bytes, _postponed.Bytes)),
            OldestMs =
                Events
                    .Tracked.All.Where(pending =>
                        pending.Stage is EventStage.Ready or EventStage.Blocked
                    )
                    .Min(pending => (long?)pending.SinceMs)
                ?? 0,
        };
    }

    /// <summary>Prevents new events from overtaking the events already on disk.</summary>
    public void BeginRecovery()
    {
        using var locked = Queue.Lock.EnterScope();
        Reader.BeginRecovery();
    }

    /// <summary>Starts to run the events that are already on disk.</summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    public async Task RecoverAsync(CancellationToken ct)
    {
        await Reader.RecoverAsync(ct);
        _delays.Recover();
    }

    /// <summary>Stops the lane's timers, and removes its events from the function's queue.</summary>
    public void Dispose()
    {
        _delays.Dispose();
        using (Change(out var isAlive))
        {
            IsDisposed = true;
            _batch.Dispose();
            foreach (var share in isAlive ? Spill.Bands.SelectMany(band => band.Shares.Values) : [])
            {
                Queue.Schedule.Close(share);
            }
        }

        _parts.Functions.RemoveLane(this);
    }

    /// <summary>Returns whether a share can start an event, or withdraws it. Requires the lock.</summary>
    public bool KeepsEligible(LaneShare share)
    {
        var isOpen = IsOpen;
        if (isOpen && _postponed.Allows(share))
        {
            return true;
        }

        _wasClosed |= !isOpen;
        _withdrawn.Add(share);
        Queue.Schedule.Withdraw(share);
        return false;
    }

    /// <summary>Returns why a ready event waits, if no pause or limit applies. Requires the lock.</summary>
    public WaitReason ReasonOf(LaneShare? share) =>
        Inbox.IsHeld ? WaitReason.Partition
        : IsSuspended ? WaitReason.Suspended
        : !_batch.IsOpen ? WaitReason.Batch
        : (share is null ? _postponed.IsFull : !_postponed.Allows(share)) ? WaitReason.RetriesFull
        : WaitReason.Concurrency;

    /// <summary>Takes the next event or batch of a share. Requires the lock.</summary>
    public PendingEvent Take(LaneShare share, LimitPermit? permit, out List<PendingEvent>? batch)
    {
        if (_withdrawn.Count > 0)
        {
            _withdrawn.Remove(share);
        }

        var pending = Events.Take(share);
        pending.Permit = permit;
        batch = _batch.Fill(pending);
        return pending;
    }

    /// <summary>Postpones an event to a time in Unix milliseconds. It keeps its ordering key.</summary>
    public void Postpone(PendingEvent pending, long dueMs) => Postpone(pending, pending, dueMs);

    /// <summary>Replaces an event with its rescheduled version, which runs at the given due time.</summary>
    public void Postpone(PendingEvent former, PendingEvent pending, long dueMs)
    {
        using (Change(out var isAlive))
        {
            if (!isAlive || former.Share is not { } share)
            {
                return;
            }

            _postponed.Remove(former);
            if (former != pending)
            {
                pending.Chain = former.Chain;
                Events.Track(pending, share);
                Events.Untrack(former);
            }

            _postponed.Add(pending);
        }

        if (former != pending)
        {
            _delays.Untrack(former);
        }

        WaitUntilDue(pending, dueMs);
    }

    /// <summary>Schedules an event for its due time, or adds it to <see cref="ParkedEvents"/>.</summary>
    public void WaitUntilDue(PendingEvent pending, long dueMs)
    {
        if (pending.IsParked)
        {
            _parts.Parked.Add(this, pending);
        }
        else
        {
            _parts.Due.Add(this, pending, pending.DueBy(_parts.NowMs, dueMs));
        }
    }

    /// <summary>Releases a finished event's ordering key, so that later events can run.</summary>
    public void Release(PendingEvent pending)
    {
        if (pending.IsOrdered)
        {
            using var change = Change(
                out var isAlive,
                isByDrain: pending.Stage == EventStage.Running
            );
            if (isAlive)
            {
                Events.Release(pending);
            }
        }
    }

    /// <summary>Releases a finished batch's ordering keys, so that later events can run.</summary>
    public void Release(IReadOnlyList<PendingEvent> batch)
    {
        using var change = Change(out var isAlive, isByDrain: true);
        foreach (var pending in isAlive ? batch.Where(pending => !pending.FollowsSameKey) : [])
        {
            Events.Release(pending);
        }
    }

    /// <summary>Requeues the events of one ordering key from a batch, without releasing the key.</summary>
    /// <param name="first">Event that holds the key and runs next. Null if another event holds it.</param>
    /// <param name="rest">The later events.</param>
    public void Return(PendingEvent? first, ReadOnlySpan<PendingEvent> rest)
    {
        using var change = Change(out var isAlive);
        foreach (var pending in isAlive ? rest : [])
        {
            pending.HoldsKey = false;
            Events.Enqueue(pending);
        }

        if (isAlive && first is not null)
        {
            Events.Enqueue(first);
            SkipBatchWindow();
        }
    }

    /// <summary>Stops tracking events that have ended and whose records are deleted.</summary>
    public void Untrack(IReadOnlyList<PendingEvent> events)
    {
        bool isCursorDue;
        using (Change(out var isAlive))
        {
            var before = (_postponed.IsFull, _postponed.IsHalfFull);
            for (var index = 0; isAlive && index < events.Count; index++)
            {
                if (_postponed.Remove(events[index]))
                {
                    Queue.Schedule.Offer(events[index].Share!);
                }

                Events.Untrack(events[index]);
            }

            _wasClosed |= before != (_postponed.IsFull, _postponed.IsHalfFull);
            _endedSinceCursor += events.Count;
            isCursorDue = _endedSinceCursor >= Math.Max(EventsPerCursor, Events.Tracked.Count / 8);
            _endedSinceCursor = isCursorDue ? 0 : _endedSinceCursor;
        }

        for (var index = 0; index < events.Count; index++)
        {
            _delays.Untrack(events[index]);
        }

        if (isCursorDue)
        {
            Inbox.Completions.AddCursor(this);
        }
    }

    /// <inheritdoc cref="LaneSpill.AddCursors"/>
    public void AddCursors(Commit commit)
    {
        using var locked = Queue.Lock.EnterScope();
        Spill.AddCursors(commit);
    }

    /// <summary>Starts the events that were held back.</summary>
    public void Wake() => Change(out _).Dispose();

    /// <summary>Returns the events in memory that wait behind a running event, in order.</summary>
    /// <param name="running">The running event.</param>
    /// <param name="arrived">Runs once in the background when a further event begins to wait.</param>
    public List<PendingEvent> Watch(PendingEvent running, Func<Task> arrived)
    {
        using var locked = Queue.Lock.EnterScope();
        var chain = running.Chain;
        chain?.IsWatched = true;
        chain?.Watcher = () => _parts.Tasks.Start(arrived);
        return
        [
            .. chain?.Waiting.TakeWhile(next => !next.LacksPayload && Events.IsInOrder(chain, next))
                ?? [],
        ];
    }

    public void Unwatch(PendingEvent running)
    {
        using var locked = Queue.Lock.EnterScope();
        running.Chain?.Watcher = null;
    }

    /// <summary>Lets the next batch start at once, for an event that has already waited.</summary>
    public void SkipBatchWindow() => _batch.Skip();

    /// <summary>Holds the queue's lock for a change of the lane.</summary>
    public readonly ref struct ChangeScope(FunctionLane lane, bool isByDrain)
    {
        public void Dispose()
        {
            bool drain,
                read;
            try
            {
                if (!lane.IsDisposed && lane.IsOpen && lane._wasClosed)
                {
                    lane._withdrawn.ToList().ForEach(lane.Queue.Schedule.Offer);
                    lane._withdrawn.Clear();
                    lane._wasClosed = false;
                }

                lane.Queue.SetRoomForKeys(lane.Spill.Room.HasRoomForManyKeys);
                (drain, read) = (!isByDrain && lane.Queue.NeedsDrain(), lane.Reader.TryBegin());
            }
            finally
            {
                lane.Queue.Lock.Exit();
            }

            if (drain)
            {
                lane.Queue.StartDrain();
            }

            if (read)
            {
                lane.Reader.Start();
            }
        }
    }
}
