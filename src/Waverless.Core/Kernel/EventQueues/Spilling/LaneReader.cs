using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Reads a lane's events from disk. Only one read of pages runs at a time.</summary>
/// <remarks>Retries are read first, because they block later events with the same ordering key.</remarks>
internal sealed class LaneReader(FunctionLane lane, EventParts parts)
{
    // Number of pages that are read before the node starts events. The rest is read in the background.
    private const int PagesAtStart = 8;

    private static readonly LaneReadLimit OneEvent = new(1, 1);

    private EventPosition _dueRead;

    private bool IsStopped => lane.State.IsStopped;

    /// <summary>Reads the first events after <see cref="LaneState.BeginRecovery"/>.</summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    public async Task RecoverAsync(CancellationToken ct)
    {
        for (var pages = 0; await ReadNextAsync(ct); pages += lane.State.HasUnreadRetries ? 0 : 1)
        {
            if (pages == PagesAtStart)
            {
                Start();
                return;
            }
        }
    }

    /// <summary>Reads in the background after <see cref="LaneState.TryBeginReads"/>.</summary>
    public void Start() =>
        parts.Tasks.Start(() =>
            RetryAsync(async () =>
            {
                while (await ReadNextAsync(CancellationToken.None))
                {
                    await Task.Yield();
                }
            })
        );

    /// <summary>Reads the payloads that were left on disk. Returns false if the lane has stopped.</summary>
    public async ValueTask<bool> LoadPayloadsAsync(IEnumerable<PendingEvent> events)
    {
        var missing = new Queue<PendingEvent>(
            events
                .Where(pending => pending.LacksPayload)
                .OrderBy(pending =>
                    (
                        pending.State,
                        pending.Position.DueMs,
                        pending.Position.Priority,
                        pending.Order
                    )
                )
        );
        await RetryAsync(async () =>
        {
            // Pages grow while the events are adjacent on disk.
            for (var count = 1; missing.Count > 0 && !IsStopped; )
            {
                var before = missing.Count;
                await LoadPageAsync(missing, Math.Min(count, before));
                count = 2 * (before - missing.Count);
            }
        });
        return !IsStopped;
    }

    /// <summary>Returns the whole record of a waiting event. Null if the event has ended.</summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    public async ValueTask<EventRecord?> ReadRecordAsync(PendingEvent pending, CancellationToken ct)
    {
        if (!pending.LacksPayload)
        {
            return pending.Record;
        }

        var after = CommitOrder.Before(pending.Position);
        var page = await ReadPageAsync(pending.State, after, OneEvent, ct);
        return page.Events is [var stored] && stored.Position == pending.Position
            ? stored.Record
            : null;
    }

    /// <summary>Restores the first of the events, and the further events on the same page.</summary>
    private async Task LoadPageAsync(Queue<PendingEvent> missing, int count)
    {
        var first = missing.Peek();
        var page = await ReadPageAsync(
            first.State,
            CommitOrder.Before(first.Position),
            new(count, parts.Memory.PageBytes(parts.Bounds)),
            CancellationToken.None
        );
        if (page.Events is [] || page.Events[0].Position != first.Position)
        {
            missing.Dequeue().Restore(null);
        }

        foreach (var stored in page.Events)
        {
            if (
                missing.TryPeek(out var next)
                && next.State == stored.State
                && next.Position == stored.Position
            )
            {
                missing.Dequeue().Restore(stored.Record);
            }
        }
    }

    private Task<bool> RetryAsync(Func<Task> read) =>
        parts.Records.ReadLoop(lane.Partition.Id, () => !IsStopped).RetryAsync(read);

    /// <summary>Reads one page. Returns false if no further read is needed.</summary>
    private ValueTask<bool> ReadNextAsync(CancellationToken ct) =>
        IsStopped ? new(false)
        : lane.State.HasUnreadRetries ? ReadDueAsync(ct)
        : lane.State.Index.HasUnknownBands ? FindBandsAsync(ct)
        : ReadReadyAsync(ct);

    private async ValueTask<bool> FindBandsAsync(CancellationToken ct)
    {
        var found = new List<byte>();
        for (var priority = 0; priority <= byte.MaxValue; priority = found[^1] + 1)
        {
            var page = await ReadPageAsync(
                EventState.Ready,
                new(0, (byte)priority, 0, 0),
                OneEvent,
                ct
            );
            if (page.IsLast)
            {
                break;
            }

            found.Add(page.Last.Priority);
        }

        lane.Queue.AddBands(lane, found);
        return true;
    }

    private async ValueTask<bool> ReadReadyAsync(CancellationToken ct)
    {
        if (lane.Queue.PlanRead(lane) is not { } read)
        {
            return false;
        }

        var room = new LaneReadLimit(
            lane.State.Index.Room.PageEvents,
            parts.Memory.PageBytes(parts.Bounds)
        );
        var page = await ReadPageAsync(
            EventState.Ready,
            read.From.Before(read.Band.Priority),
            room,
            ct
        );
        lane.Queue.ApplyRead(lane, read, page);
        return true;
    }

    private async ValueTask<bool> ReadDueAsync(CancellationToken ct)
    {
        if (lane.Queue.PlanRetryRead(lane) is not { } room)
        {
            return false;
        }

        var page = await ReadPageAsync(EventState.Due, _dueRead, room, ct);
        _dueRead = page.Last;
        var waiting = lane.Queue.Use(lane, state => state.AddRetries(page)) ?? [];
        waiting.ForEach(pending => lane.WaitUntilDue(pending, pending.Position.DueMs));
        return true;
    }

    private Task<EventPage> ReadPageAsync(
        EventState state,
        EventPosition after,
        LaneReadLimit room,
        CancellationToken ct
    ) => parts.Records.ReadAsync(lane.Partition.Id, lane.Function, state, after, room, ct);
}
