using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Passes delayed messages to a function's lane (its event queue in one partition) when they are due.
/// To limit memory use, messages stay on disk until they are due and the lane has room.
/// </summary>
internal sealed class LaneDelays(
    OwnedPartition partition,
    string function,
    Action<List<PendingEvent>> enqueue,
    Func<bool> hasBacklog,
    EventParts parts
) : IDisposable
{
    private const int PageMax = 256;

    /// <summary>Time after which a full lane checks whether other lanes have freed memory.</summary>
    private const int MemoryCheckMs = 5_000;

    private readonly Lock _lock = new();

    // Sizes of the messages that were passed to the lane and whose records are not deleted yet.
    private readonly Dictionary<CommitOrder, int> _delivered = [];

    // Due messages that were committed while a page was being read from disk. That page may not
    // contain them.
    private readonly List<PendingEvent> _arrived = [];
    private readonly int _bytesMax = parts.Bounds.LaneBytesMax;
    private long _bytes;

    // Position up to which all messages have been passed to the lane.
    private EventPosition _floor;
    private DueSpill? _spill;
    private ITimer? _timer;
    private long _nextMs = long.MaxValue;
    private long _cutoffMs;
    private bool _isReading;
    private bool _isFull;
    private bool _disposed;

    /// <summary>Due time of the next message. <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextMs => Volatile.Read(ref _nextMs);

    /// <summary>
    /// Number of due messages that were passed to the lane and are not completely processed yet.
    /// </summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _delivered.Count;
            }
        }
    }

    /// <summary>
    /// Returns whether the delayed message at a position was passed to the lane and is not completely
    /// processed yet.
    /// </summary>
    public bool HasTaken(EventPosition position)
    {
        lock (_lock)
        {
            return _delivered.ContainsKey(CommitOrder.Of(position));
        }
    }

    /// <summary>Estimated size in memory of the messages that are ready, in bytes.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
            {
                return _bytes;
            }
        }
    }

    private int DeliveredMax => parts.Memory.LaneEvents(parts.Bounds.LaneDelayedMax);

    /// <summary>
    /// Adds a message that was just committed. Calls for the same partition never overlap.
    /// </summary>
    public void Committed(PendingEvent pending)
    {
        lock (_lock)
        {
            if (_isReading && pending.Position.DueMs <= _cutoffMs)
            {
                _arrived.Add(pending);
                return;
            }

            if (IsAfterFloor(pending.Position))
            {
                ScheduleRead(pending.Position.DueMs);
                return;
            }

            if (pending.Position.DueMs > parts.NowMs)
            {
                // The clock was set back. Read all delayed messages from disk again, and skip those
                // that are already in the lane.
                _floor = default;
                ScheduleRead(pending.Position.DueMs);
                return;
            }

            if (!TryTrack(pending))
            {
                return;
            }
        }

        Deliver([pending]);
    }

    /// <summary>Schedules an immediate read of the delayed messages that are already on disk.</summary>
    public void Recover()
    {
        lock (_lock)
        {
            ScheduleRead(0);
        }
    }

    /// <summary>Removes a message whose record was deleted or rescheduled for a retry.</summary>
    public void Untrack(PendingEvent pending)
    {
        if (pending.State != EventState.Delayed)
        {
            return;
        }

        lock (_lock)
        {
            if (!_delivered.Remove(pending.Order, out var bytes))
            {
                return;
            }

            _bytes -= bytes;
            if (_isFull && HasRoomWithin(DeliveredMax))
            {
                _isFull = false;
                Arm();
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            _timer?.Dispose();
        }
    }

    private static (long, byte, ulong, int) Order(EventPosition position) =>
        (position.DueMs, position.Priority, position.Revision, position.Ordinal);

    /// <summary>
    /// Returns whether a position comes after <c>_floor</c>. The delayed messages up to <c>_floor</c>
    /// have already been read from disk.
    /// </summary>
    private bool IsAfterFloor(EventPosition position) =>
        Order(position).CompareTo(Order(_floor)) > 0;

    /// <summary>
    /// Schedules the next read of delayed messages for the given time, unless an earlier read is
    /// already scheduled.
    /// </summary>
    private void ScheduleRead(long dueMs)
    {
        if (_disposed || dueMs >= _nextMs)
        {
            return;
        }

        _nextMs = dueMs;
        if (!_isReading)
        {
            Arm();
        }
    }

    private bool HasRoomWithin(int count) =>
        _delivered.Count <= count / 2 && _bytes <= _bytesMax / 2;

    private void Arm()
    {
        var waitsForOwnEvents = _isFull && !HasRoomWithin(parts.Bounds.LaneDelayedMax);
        if (_disposed || waitsForOwnEvents || _nextMs == long.MaxValue)
        {
            return;
        }

        _timer ??= parts.Tasks.CreateTimer(Fire);
        var waitMs = Math.Clamp(_nextMs - parts.NowMs, _isFull ? MemoryCheckMs : 0, int.MaxValue);
        _timer.Change(TimeSpan.FromMilliseconds(waitMs), Timeout.InfiniteTimeSpan);
    }

    private void Fire()
    {
        lock (_lock)
        {
            if (_isReading || partition.IsStopped)
            {
                return;
            }

            _isFull &= !HasRoomWithin(DeliveredMax);
            if (_isFull || parts.NowMs < _nextMs)
            {
                Arm();
                return;
            }

            _isReading = true;
            _nextMs = long.MaxValue;
            _cutoffMs = parts.NowMs;
        }

        parts.Tasks.Start(ReadAsync);
    }

    private Task<bool> ReadAsync() =>
        parts.Records.ReadLoop(partition.Id, () => !partition.IsStopped).RunAsync(ReadPageAsync);

    private async ValueTask<Round> ReadPageAsync()
    {
        // The messages that are being stored again still have their payloads.
        await (_spill?.Written ?? Task.CompletedTask);
        var page = await parts.Records.ReadAsync(
            partition.Id,
            function,
            EventState.Delayed,
            _floor,
            GetReadLimit(),
            CancellationToken.None
        );
        var due = new List<PendingEvent>(page.Events.Count);
        bool hasMore;
        lock (_lock)
        {
            hasMore = Take(page, due);
        }

        Deliver(due);
        return hasMore ? Round.Again : Round.Done;
    }

    private LaneReadLimit GetReadLimit()
    {
        lock (_lock)
        {
            return new LaneReadLimit(
                Math.Clamp(DeliveredMax - _delivered.Count, 1, PageMax),
                (int)Math.Clamp(_bytesMax - _bytes, 1, parts.Memory.PageBytes(parts.Bounds))
            );
        }
    }

    private bool TryTrack(PendingEvent pending)
    {
        if (!_delivered.TryAdd(pending.Order, pending.Bytes))
        {
            return false;
        }

        _bytes += pending.Bytes;
        return true;
    }

    /// <summary>
    /// Adds the due messages of a page to a list. Returns whether the next page may contain more.
    /// </summary>
    private bool Take(in EventPage page, List<PendingEvent> due)
    {
        var reachedRest = page.IsLast;
        foreach (var pending in page.Events)
        {
            if (pending.Position.DueMs > _cutoffMs)
            {
                reachedRest = true;
                ScheduleRead(pending.Position.DueMs);
                break;
            }

            _floor = pending.Position;
            if (TryTrack(pending))
            {
                due.Add(pending);
            }
        }

        if (page is { IsLast: false, Events.Count: 0 })
        {
            // No record of this page could be decoded. Skip the page, unless its last record is not
            // due yet.
            reachedRest = page.Last.DueMs > _cutoffMs;
            _floor = reachedRest ? _floor : page.Last;
        }

        _isFull = _delivered.Count >= DeliveredMax || _bytes >= _bytesMax;
        if (!reachedRest && !_isFull)
        {
            return true;
        }

        EndRead(due, isMore: !reachedRest);
        return false;
    }

    private void EndRead(List<PendingEvent> due, bool isMore)
    {
        _isReading = false;
        foreach (var pending in _arrived)
        {
            if (IsAfterFloor(pending.Position))
            {
                ScheduleRead(pending.Position.DueMs);
            }
            else if (TryTrack(pending))
            {
                due.Add(pending);
            }
        }

        _arrived.Clear();
        if (isMore)
        {
            ScheduleRead(0);
        }

        Arm();
    }

    private void Deliver(List<PendingEvent> due)
    {
        if (due.Count > 0)
        {
            LazyInitializer
                .EnsureInitialized(
                    ref _spill,
                    () => new(partition, function, enqueue, hasBacklog, Untrack, parts)
                )
                .Deliver(due, isHalfFull: Count >= DeliveredMax / 2 || Bytes >= _bytesMax / 2);
        }
    }
}
