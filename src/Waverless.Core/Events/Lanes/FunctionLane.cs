using System.Diagnostics.CodeAnalysis;
using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Runs the events of one function in one partition. Events with the same ordering key run in order,
/// and other events run in parallel. A limited number of processing loops (drains) run on
/// the <see cref="LaneDispatcher"/>. Each loop runs until no event is left.
/// </summary>
internal sealed class FunctionLane : IDisposable
{
    private readonly Lock _lock = new();
    private readonly EventParts _parts;
    private readonly LaneQueue _queue;
    private readonly PostponedEvents _postponed;
    private readonly LaneReader _reader;
    private readonly LaneBatch _batch;
    private readonly LaneDelays _delays;
    private readonly LanePolling _polling;
    private bool _isSuspended;

    public FunctionLane(PartitionInbox inbox, string function, EventParts parts)
    {
        Inbox = inbox;
        Function = function;
        Utf8Function = Encoding.UTF8.GetBytes(function);
        _parts = parts;
        _queue = new LaneQueue(parts.Bounds.LaneMemoryMax, parts.Bounds.LaneBytesMax);
        _postponed = new PostponedEvents(parts.Bounds.LanePostponedMax, parts.Bounds.LaneBytesMax);
        _reader = new LaneReader(inbox, this, parts, _queue, _postponed, _lock);
        _batch = new LaneBatch(this, parts, _queue);
        _delays = new LaneDelays(inbox, this, parts);
        _polling = new LanePolling(_queue, parts.Tasks);
    }

    public PartitionInbox Inbox { get; }

    public string Function { get; }

    public byte[] Utf8Function { get; }

    public DrainCount Drains { get; } = new();

    public FunctionAddress Address => new(Inbox.Id.App, Function);

    /// <summary>Whether no event of the lane is running.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_lock)
            {
                return Drains.All == 0;
            }
        }
    }

    /// <summary>Whether the lane is suspended until its app has room for dead letters.</summary>
    public bool IsSuspended
    {
        get => Volatile.Read(ref _isSuspended);
        set => Volatile.Write(ref _isSuspended, value);
    }

    /// <inheritdoc cref="LaneQueue.HasBacklog"/>
    public bool HasBacklog
    {
        get
        {
            lock (_lock)
            {
                return _queue.HasBacklog;
            }
        }
    }

    private bool IsHeld => _parts.Switch.IsHeld || Inbox.IsHeld || IsSuspended;

    /// <summary>
    /// Prepares the lane for an event whose commit is about to be written. If the lane has been
    /// idle for a while, a processing loop starts during the write and briefly polls for the event.
    /// </summary>
    public void ExpectEvent()
    {
        lock (_lock)
        {
            if (Drains.All > 0 || _polling.IsAwake || IsHeld || !_batch.IsOpen)
            {
                return;
            }

            BeginDrain();
            _polling.IsPolling = true;
        }

        StartDrain();
    }

    /// <summary>Adds a newly committed event. Calls for the same partition never overlap.</summary>
    public void Committed(PendingEvent pending)
    {
        if (pending.State == EventState.Delayed)
        {
            _delays.Committed(pending);
            return;
        }

        var (isDue, wake, read) = (pending.State == EventState.Due, false, false);
        bool isTaken;
        lock (_lock)
        {
            isTaken = isDue ? _postponed.AddRead(pending) : _queue.Committed(pending);
            if (isTaken)
            {
                Inbox.Recovered(pending);
            }

            if (!isDue)
            {
                _polling.OnArrived();
                (wake, read) = (NeedsDrain(returning: 0), _reader.TryBegin());
            }
        }

        if (isDue && isTaken)
        {
            WaitUntilDue(pending, pending.Position.DueMs);
        }

        StartWork(wake, read);
    }

    /// <summary>
    /// Returns whether a delayed message has become due and was passed to the lane, but is not
    /// completely processed yet.
    /// </summary>
    public bool HasTaken(EventPosition position) => _delays.HasTaken(position);

    public long NextDelayedMs => _delays.NextMs;

    /// <summary>Adds delayed messages that have become ready.</summary>
    public void EnqueueDelayed(List<PendingEvent> due)
    {
        lock (_lock)
        {
            foreach (var pending in due)
            {
                _queue.EnqueueDelayed(pending);
            }
        }

        Wake();
    }

    /// <summary>Queues an event whose retry is due.</summary>
    public void EnqueueDue(PendingEvent pending)
    {
        lock (_lock)
        {
            if (!_postponed.IsCurrent(pending))
            {
                // The event was dropped or rescheduled while it waited.
                return;
            }

            _queue.EnqueueDue(pending);
        }

        Wake();
    }

    /// <summary>Returns the number and size of the lane's events in memory.</summary>
    public LaneCounts Counts()
    {
        var (delayed, bytes) = (_delays.Count, _delays.Bytes);
        lock (_lock)
        {
            return new LaneCounts(_queue.Count, _postponed.Count, delayed)
            {
                Bytes = Math.Max(bytes, Math.Max(_queue.Bytes, _postponed.Bytes)),
                OldestMs = _queue.OldestMs,
            };
        }
    }

    /// <summary>Prevents new events from overtaking the events already on disk.</summary>
    public void BeginRecovery()
    {
        lock (_lock)
        {
            _reader.BeginRecovery();
        }
    }

    /// <summary>Starts to run the events that are already on disk.</summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    public Task RecoverAsync(CancellationToken ct)
    {
        _delays.Recover();
        return _reader.ReadAsync(ct);
    }

    /// <summary>Stops the timers for delayed messages and batch windows.</summary>
    public void Dispose()
    {
        _delays.Dispose();
        lock (_lock)
        {
            _batch.Dispose();
        }
    }

    /// <summary>
    /// Takes the next event or batch of events for a processing loop. If there is none, returns
    /// false, and the loop must end.
    /// </summary>
    public bool TryTake(
        [NotNullWhen(true)] out PendingEvent? pending,
        out List<PendingEvent>? batch
    )
    {
        if (_polling.IsPolling)
        {
            _polling.Poll();
        }

        bool read;
        bool taken;
        lock (_lock)
        {
            _polling.IsPolling = false;
            (pending, batch) = (null, null);
            var onlyHeld = _postponed.IsFull;
            var isOpen = !IsHeld && _batch.IsOpen && Drains.Free >= 0;
            taken = isOpen && _queue.TryTake(onlyHeld, out pending);
            if (taken)
            {
                batch = _batch.Fill(pending!, onlyHeld);
            }

            read = _reader.TryBegin();
            if (!taken)
            {
                Drains.All--;
                _polling.OnIdle();
            }
        }

        StartWork(wake: false, read);
        if (!taken)
        {
            _parts.Activity?.Exit();
        }

        return taken;
    }

    /// <summary>
    /// Postpones an event to a time in Unix milliseconds, without releasing its ordering key.
    /// </summary>
    public void Postpone(PendingEvent pending, long dueMs)
    {
        lock (_lock)
        {
            _postponed.Add(pending);
        }

        AddDue(pending, dueMs);
    }

    /// <summary>
    /// Replaces an event with its rescheduled version, which runs at the given due time.
    /// </summary>
    public void Postpone(PendingEvent former, PendingEvent pending, long dueMs)
    {
        bool isCursorDue;
        lock (_lock)
        {
            isCursorDue = _queue.Cursors.Untrack(former);
            _postponed.Add(pending);
        }

        _delays.Untrack(former);
        WaitUntilDue(pending, dueMs);
        AddCursor(isCursorDue);
    }

    /// <summary>
    /// Schedules an event for its due time, or adds it to <see cref="ParkedEvents"/> if it is parked.
    /// </summary>
    public void WaitUntilDue(PendingEvent pending, long dueMs)
    {
        if (pending.IsParked)
        {
            _parts.Parked.Add(this, pending);
        }
        else
        {
            AddDue(pending, dueMs);
        }
    }

    /// <summary>Releases a finished event's ordering key, so that later events can run.</summary>
    public void Release(PendingEvent pending)
    {
        bool wake;
        bool read;
        lock (_lock)
        {
            _queue.Release(pending);
            (wake, read) = (NeedsDrain(returning: 1), _reader.TryBegin());
        }

        StartWork(wake, read);
    }

    /// <summary>Releases a finished batch's ordering keys, so that later events can run.</summary>
    public void Release(IReadOnlyList<PendingEvent> batch)
    {
        bool wake;
        bool read;
        lock (_lock)
        {
            _queue.Release(batch);
            (wake, read) = (NeedsDrain(returning: 1), _reader.TryBegin());
        }

        StartWork(wake, read);
    }

    /// <summary>
    /// Requeues events from a batch, so that they run again in order. The events must all have the
    /// same ordering key. This method does not release the key.
    /// </summary>
    /// <param name="first">
    /// Event that holds the ordering key and runs next. Null if another event holds the key.
    /// </param>
    /// <param name="rest">Later events with the same ordering key, in order.</param>
    public void Return(PendingEvent? first, ReadOnlySpan<PendingEvent> rest)
    {
        lock (_lock)
        {
            foreach (var pending in rest)
            {
                _queue.ReturnBlocked(pending);
            }

            if (first is not null)
            {
                _queue.ReturnHeld(first);
            }
        }

        Wake();
    }

    /// <summary>Stops tracking events that have ended and whose records are deleted.</summary>
    public void Untrack(IReadOnlyList<PendingEvent> events)
    {
        bool wake;
        bool read;
        var isCursorDue = false;
        lock (_lock)
        {
            var wasFull = _postponed.IsFull;
            for (var index = 0; index < events.Count; index++)
            {
                _postponed.Remove(events[index]);
                isCursorDue |= _queue.Cursors.Untrack(events[index]);
            }

            wake = wasFull && NeedsDrain(returning: 0);
            read = _reader.TryBegin();
        }

        for (var index = 0; index < events.Count; index++)
        {
            _delays.Untrack(events[index]);
        }

        StartWork(wake, read);
        AddCursor(isCursorDue);
    }

    /// <summary>
    /// Adds cursors to a commit. A cursor is a position below which the function has no ready
    /// events, so later reads can start there.
    /// </summary>
    public void AddCursors(Commit commit)
    {
        lock (_lock)
        {
            _queue.Cursors.AddTo(commit, Utf8Function);
        }
    }

    /// <summary>
    /// Starts a processing loop for each ready event, so that a slow event does not delay the others.
    /// </summary>
    public void Wake()
    {
        var drains = 0;
        lock (_lock)
        {
            while (NeedsDrain(returning: drains))
            {
                drains++;
            }
        }

        while (drains-- > 0)
        {
            StartDrain();
        }
    }

    /// <summary>Returns the events in memory that wait behind a running event, in order.</summary>
    /// <param name="running">The running event.</param>
    /// <param name="arrived">Runs once in the background when a further event begins to wait.</param>
    public List<PendingEvent> Watch(PendingEvent running, Func<Task> arrived)
    {
        lock (_lock)
        {
            return _queue.Keys.Watch(running.OrderingKey, () => _parts.Tasks.Start(arrived));
        }
    }

    public void Unwatch(PendingEvent running)
    {
        lock (_lock)
        {
            _queue.Keys.Unwatch(running.OrderingKey);
        }
    }

    /// <summary>Stops waiting for more events, so that the current batch can start.</summary>
    public void CloseBatch()
    {
        lock (_lock)
        {
            _batch.Close();
        }

        Wake();
    }

    /// <summary>Returns whether another processing loop is needed. If so, counts the new loop.</summary>
    /// <param name="returning">Number of loops that are about to take their next event.</param>
    private bool NeedsDrain(int returning)
    {
        var open = _queue.ReadyCount - returning - (_polling.IsPolling ? 1 : 0);
        if (IsHeld || Drains.Free <= 0 || (Drains.All > 0 ? open <= 0 : open < 0))
        {
            return false;
        }

        if (_queue.ReadyCount == 0 || !_batch.IsOpen)
        {
            return false;
        }

        BeginDrain();
        return true;
    }

    private void BeginDrain()
    {
        Drains.All++;
        _parts.Activity?.Enter();
    }

    private void StartWork(bool wake, bool read)
    {
        if (wake)
        {
            StartDrain();
        }

        if (read)
        {
            _reader.Start();
        }
    }

    private void AddCursor(bool isDue)
    {
        if (isDue)
        {
            Inbox.Completions.AddCursor(this);
        }
    }

    private void AddDue(PendingEvent pending, long dueMs) =>
        _parts.Due.Add(this, pending, pending.DueBy(_parts.NowMs, dueMs));

    private void StartDrain() => _parts.Switch.Start(this);
}
