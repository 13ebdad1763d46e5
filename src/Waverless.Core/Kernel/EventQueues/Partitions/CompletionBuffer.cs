using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Buffers the completed events of one partition, so that the partition's next commit can delete
/// their stored records. If a lane runs out of events before that commit, a separate commit deletes
/// the records.
/// </summary>
internal sealed class CompletionBuffer(OwnedPartition partition, EventParts parts) : IDisposable
{
    /// <summary>
    /// Number of buffered completions that triggers a flush. A flush commits the completions
    /// without waiting for the partition's next commit.
    /// </summary>
    public const int FlushThreshold = 64;

    /// <summary>Maximum number of completions in one commit.</summary>
    private const int PerCommitMax = 512;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BusyFlushDelay = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly HashSet<FunctionLane> _cursors = [];
    private List<(FunctionLane Lane, PendingEvent Pending)> _waiting = [];

    // The emptied completions of an earlier commit.
    private TakenCompletions? _spare;
    private int _cursorCount;
    private bool _isAwaited;
    private long _since;
    private int _flushing;
    private int _willFlush;
    private int _isArmed;
    private ITimer? _timer;

    /// <summary>Whether a caller waits for the cascade of any buffered event.</summary>
    private bool IsAwaited => Volatile.Read(ref _isAwaited);

    /// <summary>Time since the oldest buffered event was added.</summary>
    private TimeSpan Age => parts.Tasks.Elapsed(Volatile.Read(ref _since));

    public int Count => Volatile.Read(ref _waiting).Count + Volatile.Read(ref _cursorCount);

    /// <summary>
    /// Makes the next commit save the position of a function's first ready event. Later reads start
    /// at that position and skip the deleted records before it.
    /// </summary>
    public void AddCursor(FunctionLane lane)
    {
        lock (_lock)
        {
            _cursors.Add(lane);
            _cursorCount = _cursors.Count;
        }
    }

    public void Add(FunctionLane lane, PendingEvent pending)
    {
        lock (_lock)
        {
            Track(pending);
            _waiting.Add((lane, pending));
        }
    }

    public void Add(FunctionLane lane, IReadOnlyList<PendingEvent> events)
    {
        lock (_lock)
        {
            for (var index = 0; index < events.Count; index++)
            {
                Track(events[index]);
                _waiting.Add((lane, events[index]));
            }
        }
    }

    /// <summary>
    /// Moves the waiting completions into a commit. Returns null if there are none.
    /// </summary>
    public ICompletions? TakeInto(Commit commit)
    {
        if (Count == 0)
        {
            return null;
        }

        List<(FunctionLane Lane, PendingEvent Pending)> taken;
        FunctionLane[] cursors;
        var result = Interlocked.Exchange(ref _spare, null) ?? new(this);
        lock (_lock)
        {
            cursors = _cursors.Count == 0 ? [] : [.. _cursors];
            _cursors.Clear();
            _cursorCount = 0;
            if (_waiting.Count <= PerCommitMax)
            {
                taken = _waiting;
                _waiting = result.Events;
                _isAwaited = false;
            }
            else
            {
                taken = _waiting.GetRange(0, PerCommitMax);
                _waiting.RemoveRange(0, PerCommitMax);
            }
        }

        Failpoints.Hit(Failpoint.CompletionsTaken);
        commit.Ownership = partition.Ownership;
        foreach (var (lane, pending) in taken)
        {
            commit.Complete(lane.Utf8Function, pending.State, pending.Position);
        }

        // Save each lane's cursors. A cursor marks where later reads from disk can start. The cursors
        // do not skip the events completed above, because this commit can still fail.
        foreach (var lane in cursors)
        {
            lane.Queue.AddCursors(lane, commit);
        }

        result.Events = taken;
        result.Cursors = cursors;
        return taken.Count + cursors.Length == 0 ? null : result;
    }

    public void Dispose() => Volatile.Read(ref _timer)?.Dispose();

    /// <summary>
    /// Commits the pending event completions, unless another flush is already running.
    /// </summary>
    public async ValueTask FlushAsync()
    {
        while (Count > 0 && Interlocked.Exchange(ref _flushing, 1) == 0)
        {
            try
            {
                // TakeInto returns null if another commit has taken all completions. Do not leave the
                // loop in that case. More events may complete while _flushing is set, and they rely
                // on this loop to commit their completions.
                var commit = new Commit();
                if (TakeInto(commit) is { } taken)
                {
                    var failure = await parts.Records.CommitOrExplainAsync(partition.Id, commit);
                    parts.Tasks.Health.Report(QueueWork.Completions, partition.Id, failure);
                    taken.Settle(failure is null);
                    if (failure is not null)
                    {
                        return;
                    }
                }
            }
            finally
            {
                // Interlocked.Exchange is a full memory barrier. Other threads must see _flushing
                // reset before the loop reads Count again.
                Interlocked.Exchange(ref _flushing, 0);
            }
        }
    }

    /// <summary>
    /// Commits the pending event completions when a lane has no more events to run. If no caller
    /// waits for the completions, they may be delayed briefly so that another commit can include
    /// them.
    /// </summary>
    public void OnLaneEmpty()
    {
        if (IsAwaited)
        {
            Continue(FlushAsync());
        }
        else
        {
            StartFlush();
        }
    }

    /// <summary>Lets the commit of a run include the completions, but does not wait long for it.</summary>
    public void OnRunStarting(PendingEvent next)
    {
        // The clock of the test host stands still, and a stopping node starts no timer.
        if (
            parts.CompletionDelay > TimeSpan.Zero
            || parts.Activity is not null
            || parts.Tasks.IsStopping
            || DelaysCaller(next)
        )
        {
            StartFlush();
        }
        else
        {
            FlushSoon();
        }
    }

    /// <summary>
    /// Starts committing the pending event completions. If the store syncs commits to disk, the flush
    /// is delayed briefly so that another commit can include the completions. The flush does not wait
    /// for events that are still running.
    /// </summary>
    private void StartFlush()
    {
        if (parts.CompletionDelay == TimeSpan.Zero || parts.Tasks.IsStopping)
        {
            Continue(FlushAsync());
        }
        else if (Count > 0)
        {
            FlushIn(parts.CompletionDelay);
        }
    }

    /// <summary>
    /// Deletes the records of all completed events from the store. If another flush is already
    /// running, waits for that flush to end.
    /// </summary>
    public async ValueTask FlushAllAsync()
    {
        await FlushAsync();
        await new Poll(parts.Tasks.Delays, TimeSpan.FromMilliseconds(1)).UntilAsync(() =>
            Volatile.Read(ref _flushing) != 1
        );
    }

    /// <summary>Stores the pending completions shortly, unless another commit includes them.</summary>
    public void FlushSoon()
    {
        if (Count > 0)
        {
            FlushIn(BusyFlushDelay);
        }
    }

    /// <summary>
    /// Tracks an unfinished flush as a background task. Later events do not need to wait for the
    /// flush.
    /// </summary>
    private void Continue(ValueTask flushing)
    {
        if (!flushing.IsCompletedSuccessfully)
        {
            parts.Tasks.Start(flushing.AsTask);
        }
    }

    /// <summary>Starts the flush timer unless it is already running.</summary>
    private void FlushIn(TimeSpan delay)
    {
        if (!parts.Tasks.IsStopping && Interlocked.Exchange(ref _isArmed, 1) == 0)
        {
            _timer ??= parts.Tasks.CreateTimer(OnFlushTimer);
            _timer.Change(delay, Timeout.InfiniteTimeSpan);
        }
    }

    private void OnFlushTimer()
    {
        // Interlocked.Exchange is a full memory barrier. The check below therefore sees every
        // completion that was added while _isArmed was set.
        Interlocked.Exchange(ref _isArmed, 0);
        if (Count == 0)
        {
            return;
        }

        // The timer was set for completions that may have been committed since. Flush only if the
        // oldest remaining completion has waited for the full delay.
        var delay = parts.CompletionDelay;
        var rest = (delay > TimeSpan.Zero ? delay : BusyFlushDelay) - Age;
        if (rest > TimeSpan.Zero)
        {
            FlushIn(rest);
        }
        else
        {
            parts.Tasks.Start(async () => await FlushAsync());
        }
    }

    /// <summary>
    /// Schedules another attempt to delete the records of completed events. At most one attempt is
    /// scheduled at a time.
    /// </summary>
    private void FlushLater()
    {
        if (partition.IsStopped)
        {
            parts.Tasks.Health.Clear(QueueWork.Completions, partition.Id);
        }
        else if (Interlocked.Exchange(ref _willFlush, 1) == 0)
        {
            parts.Tasks.Start(async () =>
            {
                await parts.Tasks.DelayAsync(RetryDelay);
                Interlocked.Exchange(ref _willFlush, 0);
                if (Count == 0)
                {
                    // Another commit has included the completions.
                    parts.Tasks.Health.Clear(QueueWork.Completions, partition.Id);
                }

                await FlushAsync();
            });
        }
    }

    /// <summary>Settled once. A later commit then reuses the object.</summary>
    private sealed class TakenCompletions(CompletionBuffer buffer) : ICompletions
    {
        public List<(FunctionLane Lane, PendingEvent Pending)> Events { get; set; } = [];

        public FunctionLane[] Cursors { get; set; } = [];

        public void Settle(bool committed)
        {
            if (committed)
            {
                Failpoints.Hit(Failpoint.CompletionsWritten);
                End();
                if (Events.Capacity <= FlushThreshold)
                {
                    Events.Clear();
                    Volatile.Write(ref buffer._spare, this);
                }

                return;
            }

            lock (buffer._lock)
            {
                buffer._isAwaited |= Events.Exists(item => buffer.HasWaiter(item.Pending));
                buffer._waiting.InsertRange(0, Events);
                buffer._cursors.UnionWith(Cursors);
                buffer._cursorCount = buffer._cursors.Count;
            }

            buffer.FlushLater();
        }

        /// <summary>
        /// Reports the completed events to their lanes. Consecutive events of the same lane are
        /// reported together.
        /// </summary>
        private void End()
        {
            for (int first = 0, end; first < Events.Count; first = end)
            {
                var lane = Events[first].Lane;
                end = first + 1;
                while (end < Events.Count && Events[end].Lane == lane)
                {
                    end++;
                }

                if (end == first + 1)
                {
                    lane.Ended([Events[first].Pending]);
                    continue;
                }

                var run = new PendingEvent[end - first];
                for (var index = first; index < end; index++)
                {
                    run[index - first] = Events[index].Pending;
                }

                lane.Ended(run);
            }
        }
    }

    /// <summary>Returns whether a caller waits for a completion, but not for the next event.</summary>
    private bool DelaysCaller(PendingEvent next)
    {
        if (!IsAwaited)
        {
            return false;
        }

        using var locked = _lock.EnterScope();
        foreach (var (_, pending) in _waiting)
        {
            if (!pending.SharesCascade(next) && HasWaiter(pending))
            {
                return true;
            }
        }

        return false;
    }

    private void Track(PendingEvent pending)
    {
        if (pending.StoredBytes >= EventMemory.LargePayloadBytes)
        {
            pending.DropPayload();
        }

        if (_waiting.Count == 0)
        {
            _since = parts.Tasks.Timestamp;
        }

        _isAwaited |= HasWaiter(pending);
    }

    private bool HasWaiter(PendingEvent pending) =>
        parts.Cascades.IsAwaited(pending.Record.Cascade);
}
