using System.Runtime.InteropServices;

namespace Waverless.Events;

/// <summary>The events of a lane that are in memory. Not thread-safe.</summary>
/// <remarks>
/// A waiting event is ready in its <see cref="LaneShare"/>, or blocked in the <see cref="KeyChain"/> of its
/// ordering key. <see cref="LaneSpill"/> decides which events are in memory.
/// </remarks>
internal sealed class LaneQueue(LaneIndex index, FairSchedule schedule, int bytesMax)
{
    // Ordering keys that no event holds, because an earlier event can be on disk.
    private readonly HashSet<KeyChain> _stalled = [];
    private long _payloadBytes;

    public OrderingKeys Keys { get; } = new();

    public TrackedEvents Tracked { get; } = new();

    /// <summary>Number of ready and blocked events.</summary>
    public int Count { get; private set; }

    /// <summary>Estimated size of the ready and blocked events.</summary>
    public long Bytes { get; private set; }

    /// <summary>Number of ready events, and of the blocked events behind them.</summary>
    public int AvailableCount { get; private set; }

    /// <summary>Number of retries that were loaded after another event had taken their key.</summary>
    public int BlockedRetryCount { get; private set; }

    /// <summary>Number of batches that can start without waiting for further events.</summary>
    public int BatchSkips { get; set; }

    /// <summary>Lets one more batch start at once, for an event that has already waited.</summary>
    public void SkipBatchWindow() => BatchSkips = Math.Min(BatchSkips + 1, AvailableCount);

    /// <summary>Takes an event into memory, without queuing it.</summary>
    public void Track(PendingEvent pending, LaneShare share)
    {
        pending.Share = share;
        Tracked.Add(pending);
        Charge(pending, pending.Bytes);
        schedule.Add(share, 1);
    }

    /// <summary>Removes an event whose record was deleted.</summary>
    public void Untrack(PendingEvent pending)
    {
        if (pending.Share is { } share)
        {
            pending.Share = null;
            Tracked.Remove(pending);
            Charge(pending, 0);
            schedule.Add(share, -1);
            index.RemoveIfEmpty(share);
        }
    }

    /// <summary>Leaves the payload of a tracked event on disk. The event must not be queued.</summary>
    public void Shrink(PendingEvent pending)
    {
        pending.Shrink();
        Charge(pending, pending.Bytes);
    }

    /// <summary>Queues a new event. Its payload stays on disk if the lane has no room for it.</summary>
    public void Add(PendingEvent pending, LaneShare share)
    {
        // Only the stored record contains the old value of a key.
        if ((pending.Record.Flags & EventFlags.WantsOldValue) != 0 || !HasRoomForPayload(pending))
        {
            pending.DropPayload();
        }

        Track(pending, share);
        if (pending is { IsOrdered: true, State: EventState.Ready } && index.MayOvertake(pending))
        {
            pending.MayOvertake = true;
            share.OvertakingCount++;
        }

        Enqueue(pending);
        if (
            pending.Chain is { } chain
            && pending.Record.Has(EventTraits.Stops)
            && chain.CountStop(pending.Record, 1)
            && chain.IsReady
        )
        {
            schedule.Urgent.Enqueue(chain.Head!);
        }
    }

    /// <summary>Queues a tracked event. It is ready if it holds its ordering key or can take it.</summary>
    public void Enqueue(PendingEvent pending)
    {
        if (pending.HoldsKey || TryHold(pending))
        {
            MakeReady(pending);
            return;
        }

        var chain = Keys.Open(pending);
        pending.Stage = EventStage.Blocked;
        pending.Share!.BlockedCount++;
        BlockedRetryCount += pending.IsPostponed && !pending.IsParked ? 1 : 0;
        Measure(pending, 1);
        AvailableCount += chain.IsReady ? 1 : 0;
        chain.Enqueue(pending);
        Advance(chain);
    }

    /// <summary>Gives an event its ordering key, unless the key is in use.</summary>
    public bool TryHold(PendingEvent pending)
    {
        if (pending.IsOrdered)
        {
            var chain = Keys.Open(pending);
            if (chain is not { IsHeld: false, Count: 0, Ranges: null } || pending.MayOvertake)
            {
                // The chain can end before the event is queued.
                pending.Chain = null;
                return false;
            }

            chain.IsHeld = true;
            chain.Holder = pending.Order;
        }

        return pending.HoldsKey = true;
    }

    /// <summary>Removes the first ready event of a share.</summary>
    public PendingEvent Take(LaneShare share) =>
        Take(
            share,
            schedule.Urgent.TryPeek(out var urgent)
            && urgent.Share == share
            && urgent.Stage == EventStage.Ready
                ? share.Remove(urgent)
                : share.Dequeue()
        );

    /// <summary>Removes a ready, blocked or postponed event from its share and its ordering key.</summary>
    public void Withdraw(PendingEvent pending)
    {
        if (pending.Stage == EventStage.Ready)
        {
            pending.Share!.Remove(pending);
            Take(pending.Share, pending);
        }

        if (pending is { Stage: EventStage.Blocked, Chain: { } chain })
        {
            chain.Remove(pending);
            Unblock(pending);
            AvailableCount -= chain.IsReady ? 1 : 0;
            Advance(chain);
        }
        else if (pending.HoldsKey)
        {
            Release(pending);
        }

        BatchSkips = Math.Min(BatchSkips, AvailableCount);
    }

    private PendingEvent Take(LaneShare share, PendingEvent pending)
    {
        pending.Stage = EventStage.Running;
        pending.FollowsSameKey = false;
        Measure(pending, -1);
        schedule.ReadyCount--;
        AvailableCount -= 1 + (pending.Chain?.Count ?? 0);
        pending.Chain?.IsReady = false;
        if (share.ReadyCount == 0)
        {
            schedule.Withdraw(share);
        }

        index.Request(share.Spilled);
        return pending;
    }

    /// <summary>Returns the next event of an ordering key. Null if it is not in memory.</summary>
    public PendingEvent? NextOf(KeyChain? chain) =>
        chain?.First is { } next && IsInOrder(chain, next) ? next : null;

    /// <summary>Removes the next event of an ordering key for the batch that holds the key.</summary>
    public void TakeFollower(KeyChain chain)
    {
        var next = Unblock(chain.Dequeue());
        next.Stage = EventStage.Running;
        next.FollowsSameKey = true;
    }

    /// <summary>Passes the ordering key of an ended event to the next waiting event.</summary>
    public void Release(PendingEvent pending)
    {
        var chain = Keys.Find(pending);
        pending.HoldsKey = false;
        pending.Chain = null;
        if (chain is not null)
        {
            _ = chain.Stops > 0 && chain.CountStop(pending.Record, -1);
            chain.IsHeld = false;
            chain.IsWatched = false;
            chain.Watcher = null;
            Advance(chain);
        }
    }

    /// <summary>Checks the ordering keys that waited for events on disk, after a read.</summary>
    public void AdvanceStalled()
    {
        foreach (var chain in _stalled.ToArray())
        {
            Advance(chain);
        }
    }

    /// <summary>Returns whether no earlier event with the same ordering key is only on disk.</summary>
    public bool IsInOrder(KeyChain chain, PendingEvent pending)
    {
        foreach (var range in CollectionsMarshal.AsSpan(chain.Ranges))
        {
            if (range.From <= pending.Order)
            {
                return false;
            }
        }

        return !pending.MayOvertake || !index.MayOvertake(pending);
    }

    private void Advance(KeyChain chain)
    {
        if (chain.IsHeld)
        {
            return;
        }

        if (_stalled.Count > 0)
        {
            _stalled.Remove(chain);
        }

        if (NextOf(chain) is not null)
        {
            chain.IsHeld = true;
            chain.Holder = chain.First!.Order;
            MakeReady(Unblock(chain.Dequeue()));
            SkipBatchWindow();
        }
        else if (chain is { Count: 0, Ranges: null })
        {
            Keys.Remove(chain);
        }
        else
        {
            _stalled.Add(chain);
        }

        foreach (var range in CollectionsMarshal.AsSpan(chain.Ranges))
        {
            index.Request(range);
        }
    }

    private PendingEvent Unblock(PendingEvent next)
    {
        var share = next.Share!;
        share.BlockedCount--;
        BlockedRetryCount -= next.IsPostponed && !next.IsParked ? 1 : 0;
        share.OvertakingCount -= next.MayOvertake ? 1 : 0;
        next.HoldsKey = true;
        next.MayOvertake = false;
        Measure(next, -1);
        index.Request(share.Spilled);
        return next;
    }

    private void MakeReady(PendingEvent pending)
    {
        if (pending.IsParked)
        {
            // A parked event keeps its ordering key and does not run.
            pending.Stage = EventStage.Postponed;
            return;
        }

        pending.Stage = EventStage.Ready;
        Measure(pending, 1);
        schedule.ReadyCount++;
        AvailableCount += 1 + (pending.Chain?.Count ?? 0);
        pending.Chain?.IsReady = true;
        pending.Share!.Enqueue(pending);
        schedule.Offer(pending.Share);
        pending.Chain?.Head = pending;
        if (pending.Chain?.Stops > 0)
        {
            schedule.Urgent.Enqueue(pending);
        }
    }

    /// <summary>A quarter of the room is reserved for the messages to running receivers.</summary>
    private bool HasRoomForPayload(PendingEvent pending)
    {
        var bytes = pending.Record.Payload.Length;
        var room =
            bytes <= EventMemory.SmallPayloadBytes
                ? bytesMax
                : Math.Min(bytesMax, index.Memory.Node.PayloadBytes);
        var watchedRoom = index.Memory.Node.IsExhausted ? room : bytesMax;
        return bytes == 0
            || _payloadBytes + bytes <= room / 4 * 3
            || (_payloadBytes + bytes <= watchedRoom && Keys.Find(pending) is { IsWatched: true });
    }

    private void Charge(PendingEvent pending, int bytes)
    {
        index.Memory.Add(bytes - pending.ChargedBytes);
        pending.ChargedBytes = bytes;
    }

    private void Measure(PendingEvent pending, int sign)
    {
        Count += sign;
        pending.Share!.Band.Count += pending.State == EventState.Ready ? sign : 0;
        Bytes += sign * pending.Bytes;
        _payloadBytes += sign * pending.Record.Payload.Length;
    }
}
