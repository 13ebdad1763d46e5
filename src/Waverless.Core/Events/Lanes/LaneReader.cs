using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Reads a lane's events from disk when there is room in memory. Only one read runs at a time.
/// </summary>
/// <remarks>
/// Events are read in this order:
/// 1. Events awaiting a retry, because they block later events with the same ordering key.
/// 2. Events that were left on disk because their ordering key was in use.
/// 3. All other events.
/// </remarks>
/// <param name="inbox">Inbox of the partition.</param>
/// <param name="lane">The lane.</param>
/// <param name="parts">Reads the events from the store.</param>
/// <param name="queue">Receives the ready events.</param>
/// <param name="postponed">Receives the events that wait for a retry.</param>
/// <param name="laneLock">Lock of the lane.</param>
internal sealed class LaneReader(
    PartitionInbox inbox,
    FunctionLane lane,
    EventParts parts,
    LaneQueue queue,
    PostponedEvents postponed,
    Lock laneLock
)
{
    private static readonly TimeSpan ReadRetryDelay = TimeSpan.FromSeconds(1);

    private bool _reading;
    private EventPosition _dueRead;
    private bool _hasUnreadDue;

    private bool IsStopped => parts.Tasks.IsStopping || inbox.Ownership.HasEnded;

    private bool NeedsRead => _hasUnreadDue ? postponed.HasRoomToRead : queue.NeedsRead;

    /// <summary>
    /// Ensures that new events are queued after the events that are already on disk.
    /// </summary>
    public void BeginRecovery()
    {
        queue.BeginSpilled();
        _reading = _hasUnreadDue = true;
    }

    /// <summary>
    /// Returns whether the caller must start a read. No other read starts until that read has
    /// ended. Called under the lane's lock.
    /// </summary>
    public bool TryBegin()
    {
        if (_reading || IsStopped || !NeedsRead)
        {
            return false;
        }

        return _reading = true;
    }

    public void Start() => parts.Tasks.Start(ReadWithRetryAsync);

    /// <summary>Reads events from disk until memory is full or all events have been read.</summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    public async Task ReadAsync(CancellationToken ct)
    {
        var more = true;
        while (more && !IsStopped)
        {
            more =
                _hasUnreadDue ? await ReadDueAsync(ct)
                : NeedsKeyRead() ? await ReadKeyAsync(ct)
                : await ReadReadyAsync(ct);
            if (more)
            {
                await Task.Yield();
            }
        }
    }

    /// <summary>
    /// Reads events from disk. Repeats the read after a failure, so that no event is lost.
    /// </summary>
    private async Task ReadWithRetryAsync()
    {
        while (!IsStopped)
        {
            try
            {
                await ReadAsync(CancellationToken.None);
                break;
            }
            catch (StorageException failure)
            {
                parts.Records.ReadFailed(inbox.Id, failure);
                await parts.Tasks.DelayAsync(ReadRetryDelay);
            }
        }

        parts.Records.ReadEnded(inbox.Id);
    }

    private bool NeedsKeyRead()
    {
        lock (laneLock)
        {
            return queue.NeedsKeyRead;
        }
    }

    private async ValueTask<bool> ReadReadyAsync(CancellationToken ct)
    {
        EventPosition after;
        lock (laneLock)
        {
            if (!queue.NeedsRead)
            {
                return _reading = false;
            }

            after = queue.BeginRead();
        }

        var page = await ReadPageAsync(EventState.Ready, after, queue.ReadMax, ct);
        bool more;
        lock (laneLock)
        {
            queue.EndRead(page, inbox.Recovered);
            _reading = more = NeedsRead;
        }

        lane.Wake();
        return more;
    }

    private async ValueTask<bool> ReadKeyAsync(CancellationToken ct)
    {
        SpilledKeyRead read;
        lock (laneLock)
        {
            read = queue.BeginKeyRead();
        }

        EventPage page;
        try
        {
            page = await ReadPageAsync(EventState.Ready, read.After, queue.ReadMax, ct);
        }
        catch (StorageException)
        {
            lock (laneLock)
            {
                queue.AbandonKeyRead(read);
            }

            throw;
        }

        bool more;
        lock (laneLock)
        {
            queue.EndKeyRead(read, page);
            _reading = more = NeedsRead;
        }

        lane.Wake();
        return more;
    }

    private async ValueTask<bool> ReadDueAsync(CancellationToken ct)
    {
        lock (laneLock)
        {
            postponed.BeginRead();
        }

        var page = await ReadPageAsync(EventState.Due, _dueRead, postponed.ReadMax, ct);
        var waiting = new List<PendingEvent>(page.Events.Count);
        bool more;
        lock (laneLock)
        {
            foreach (var pending in page.Events)
            {
                if (postponed.AddRead(pending))
                {
                    queue.Hold(pending);
                    if (pending is { IsParked: true, HoldsKey: false })
                    {
                        queue.ReturnBlocked(pending);
                    }

                    inbox.Recovered(pending);
                    waiting.Add(pending);
                }
            }

            postponed.EndRead();
            _dueRead = page.Last;
            _hasUnreadDue = !page.IsLast;
            _reading = more = NeedsRead;
        }

        foreach (var pending in waiting)
        {
            lane.WaitUntilDue(pending, pending.Position.DueMs);
        }

        return more;
    }

    private Task<EventPage> ReadPageAsync(
        EventState state,
        EventPosition after,
        LaneReadLimit room,
        CancellationToken ct
    ) => parts.Records.ReadAsync(inbox.Id, lane.Function, state, after, room, ct);
}
