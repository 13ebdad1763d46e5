using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Contains the events of one partition in memory: a queue (lane) for each function, and the
/// completed events whose records are not deleted yet.
/// </summary>
internal sealed class PartitionInbox : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BusyFlushDelay = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<string, FunctionLane> _lanes = new(
        StringComparer.Ordinal
    );
    private readonly EventParts _parts;
    private readonly LayoutGate _layout;
    private readonly Lock _countLock = new();
    private long _count;
    private volatile bool _isHeld;
    private volatile bool _isDisposed;
    private ulong _firstLiveRevision = ulong.MaxValue;
    private ulong _lastRecovered;
    private int _flushing;
    private int _willFlush;
    private int _isArmed;
    private ITimer? _timer;
    private PartitionDebouncers? _debouncers;

    public PartitionInbox(PartitionId id, EventParts parts)
    {
        Id = id with { Epoch = 0 };
        _layout = parts.Catalog.GateOf(id.App);
        _parts = parts;
        Ownership = new PartitionOwnership(parts.Stopping);
        Completions = new CompletionBuffer(parts, FlushLater, Ownership);
    }

    public PartitionId Id { get; }

    public CompletionBuffer Completions { get; }

    /// <summary>Period in which this node owns the partition and may run its events.</summary>
    public PartitionOwnership Ownership { get; }

    /// <summary>
    /// Whether new events may not start, because another node is taking over the partition.
    /// </summary>
    public bool IsHeld => _isHeld || Ownership.HasEnded || _layout.HoldsWork;

    /// <summary>Whether no event of the partition is running.</summary>
    public bool IsIdle => _lanes.Values.All(lane => lane.IsIdle);

    /// <summary>
    /// First revision whose events are added to the backlog count at commit time. Older events, such
    /// as those from before a restart, are added when they are loaded into memory.
    /// </summary>
    public ulong FirstLiveRevision => Volatile.Read(ref _firstLiveRevision);

    public IEnumerable<FunctionLane> Lanes => _lanes.Values;

    /// <summary>Null if the partition has had no debounced event.</summary>
    public PartitionDebouncers? Debouncers => Volatile.Read(ref _debouncers);

    public Debouncer DebouncerOf(string function) =>
        LazyInitializer.EnsureInitialized(ref _debouncers, () => new(this, _parts)).Of(function);

    public FunctionLane Lane(string function) =>
        _lanes.TryGetValue(function, out var lane) ? lane : AddLane(function);

    /// <summary>Returns the lane of a function. Allocates no string if the lane exists.</summary>
    public FunctionLane Lane(ReadOnlySpan<byte> function)
    {
        Span<char> name = stackalloc char[256];
        if (
            System.Text.Encoding.UTF8.TryGetChars(function, name, out var length)
            && _lanes
                .GetAlternateLookup<ReadOnlySpan<char>>()
                .TryGetValue(name[..length], out var lane)
        )
        {
            return lane;
        }

        return Lane(System.Text.Encoding.UTF8.GetString(function));
    }

    /// <summary>
    /// Called for each commit that contains events. The first call sets
    /// <see cref="FirstLiveRevision"/>, and later calls do nothing. Calls for the same partition
    /// never overlap.
    /// </summary>
    public void MarkLive(ulong revision)
    {
        if (_firstLiveRevision == ulong.MaxValue)
        {
            lock (_countLock)
            {
                // An event of this commit may already have been loaded from disk and counted in the
                // backlog. Do not count that event twice.
                Volatile.Write(ref _firstLiveRevision, Math.Max(revision, _lastRecovered + 1));
            }
        }
    }

    /// <summary>Prevents further events from starting.</summary>
    public void Hold() => _isHeld = true;

    /// <summary>Changes the number of waiting and running events in the node's backlog.</summary>
    public void AdjustBacklog(long change)
    {
        lock (_countLock)
        {
            if (!Ownership.HasEnded)
            {
                _count += change;
                _parts.Backlog.Add(Id.App, change);
            }
        }
    }

    /// <summary>
    /// Adds an event that was loaded from the store to the backlog count. Does nothing if the event
    /// was already counted when it was committed.
    /// </summary>
    public void Recovered(PendingEvent pending)
    {
        var revision = pending.Position.Revision;
        if (revision >= FirstLiveRevision)
        {
            return;
        }

        lock (_countLock)
        {
            if (revision < _firstLiveRevision)
            {
                _lastRecovered = Math.Max(_lastRecovered, revision);
                AdjustBacklog(1);
            }
        }
    }

    /// <summary>
    /// Removes completed events from their lane and from the backlog after their records were
    /// deleted.
    /// </summary>
    public void Ended(FunctionLane lane, IReadOnlyList<PendingEvent> events)
    {
        lane.Untrack(events);
        AdjustBacklog(-events.Count);
        for (var index = 0; index < events.Count; index++)
        {
            var pending = events[index];
            if (lane.Function == KeySet.Lane)
            {
                // The cascade must not count an invocation.
                _parts.Cascades.Dropped(pending.Record.Cascade, pending.Id);
                continue;
            }

            _parts.Cascades.Ended(pending.Record.Cascade, pending.Id, failed: false);
        }
    }

    /// <summary>Records that an event has failed permanently and will not run again.</summary>
    public void Failed(FunctionLane lane, PendingEvent pending)
    {
        lane.Untrack([pending]);
        AdjustBacklog(-1);
        _parts.Cascades.Ended(pending.Record.Cascade, pending.Id, failed: true);
    }

    /// <summary>
    /// Ends this node's ownership of the partition and removes the partition's events from the
    /// node's backlog.
    /// </summary>
    public void Close()
    {
        lock (_countLock)
        {
            Ownership.End();
            _parts.Backlog.Add(Id.App, -_count);
        }

        Ownership.Cancel();
        Dispose();
    }

    /// <summary>
    /// Commits the pending event completions, unless another flush is already running.
    /// </summary>
    public async ValueTask FlushAsync()
    {
        while (Completions.Count > 0 && Interlocked.Exchange(ref _flushing, 1) == 0)
        {
            try
            {
                // TakeInto returns null if another commit has taken all completions. Do not leave the
                // loop in that case. More events may complete while _flushing is set, and they rely
                // on this loop to commit their completions.
                var commit = new Commit();
                if (Completions.TakeInto(commit) is { } taken)
                {
                    var failure = await _parts.Records.CommitOrExplainAsync(Id, commit);
                    _parts.Tasks.Health.Report(WorkKind.Completions, Id, failure);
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
                // reset before the loop reads Completions.Count again.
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
        if (Completions.IsAwaited)
        {
            Continue(FlushAsync());
        }
        else
        {
            StartFlush();
        }
    }

    /// <summary>
    /// Starts committing the pending event completions. If the store syncs commits to disk, the flush
    /// is delayed briefly so that another commit can include the completions. The flush does not wait
    /// for events that are still running.
    /// </summary>
    public void StartFlush()
    {
        if (_parts.CompletionDelay == TimeSpan.Zero || _parts.Tasks.IsStopping)
        {
            Continue(FlushAsync());
        }
        else if (Completions.Count > 0)
        {
            FlushIn(_parts.CompletionDelay);
        }
    }

    /// <summary>
    /// Deletes the records of all completed events from the store. If another flush is already
    /// running, waits for that flush to end.
    /// </summary>
    public async ValueTask FlushAllAsync()
    {
        await FlushAsync();
        while (Volatile.Read(ref _flushing) == 1)
        {
            await _parts.Tasks.DelayAsync(TimeSpan.FromMilliseconds(1));
        }
    }

    /// <summary>Stops the timers of the inbox and its lanes.</summary>
    public void Dispose()
    {
        Volatile.Read(ref _timer)?.Dispose();
        _debouncers?.Dispose();
        Ownership.Dispose();
        _isDisposed = true;
        foreach (var lane in _lanes.Values)
        {
            lane.Dispose();
        }
    }

    /// <summary>Stores the pending completions shortly, unless another commit includes them.</summary>
    public void FlushSoon()
    {
        if (Completions.Count > 0)
        {
            FlushIn(BusyFlushDelay);
        }
    }

    private FunctionLane AddLane(string function)
    {
        var created = _parts.Functions.AddLane(this, function, _parts);
        var lane = _lanes.GetOrAdd(function, created);
        if (lane != created || _isDisposed)
        {
            created.Dispose();
        }

        return lane;
    }

    /// <summary>
    /// Tracks an unfinished flush as a background task. Later events do not need to wait for the
    /// flush.
    /// </summary>
    private void Continue(ValueTask flushing)
    {
        if (!flushing.IsCompletedSuccessfully)
        {
            _parts.Tasks.Start(flushing.AsTask);
        }
    }

    /// <summary>Starts the flush timer unless it is already running.</summary>
    private void FlushIn(TimeSpan delay)
    {
        if (!_parts.Tasks.IsStopping && Interlocked.Exchange(ref _isArmed, 1) == 0)
        {
            _timer ??= _parts.Tasks.CreateTimer(OnFlushTimer);
            _timer.Change(delay, Timeout.InfiniteTimeSpan);
        }
    }

    private void OnFlushTimer()
    {
        // Interlocked.Exchange is a full memory barrier. The check below therefore sees every
        // completion that was added while _isArmed was set.
        Interlocked.Exchange(ref _isArmed, 0);
        if (Completions.Count == 0)
        {
            return;
        }

        // The timer was set for completions that may have been committed since. Flush only if the
        // oldest remaining completion has waited for the full delay.
        var rest = _parts.CompletionDelay - Completions.Age;
        if (rest > TimeSpan.Zero)
        {
            FlushIn(rest);
        }
        else
        {
            _parts.Tasks.Start(async () => await FlushAsync());
        }
    }

    /// <summary>
    /// Schedules another attempt to delete the records of completed events. At most one attempt is
    /// scheduled at a time.
    /// </summary>
    private void FlushLater()
    {
        var isOver = _parts.Tasks.IsStopping || Ownership.HasEnded;
        if (isOver)
        {
            _parts.Tasks.Health.Clear(WorkKind.Completions, Id);
        }
        else if (Interlocked.Exchange(ref _willFlush, 1) == 0)
        {
            _parts.Tasks.Start(async () =>
            {
                await _parts.Tasks.DelayAsync(RetryDelay);
                Interlocked.Exchange(ref _willFlush, 0);
                if (Completions.Count == 0)
                {
                    // Another commit has included the completions.
                    _parts.Tasks.Health.Clear(WorkKind.Completions, Id);
                }

                await FlushAsync();
            });
        }
    }
}
