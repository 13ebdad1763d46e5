using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Assigns each ready event of a lane to its share, and tracks the events that do not fit into memory.
/// Callers must hold the queue's lock.
/// </summary>
/// <remarks>
/// The store has no index by fairness key. A share that is full only records where its further events
/// begin and end, and <see cref="LaneScan"/> loads them later. An event of another share enters memory
/// directly from its commit.
/// </remarks>
internal sealed class LaneSpill
{
    /// <summary>Number of messages for a running workflow that need no room in their share.</summary>
    private const int WatchedMax = 16;

    private readonly FunctionLane _lane;
    private readonly FairSchedule _schedule;
    private readonly int _earlyMax;

    // New events that entered memory ahead of unseen or spilled events. Reads skip them.
    private readonly HashSet<CommitOrder> _early = [];

    public LaneSpill(FunctionLane lane, FairSchedule schedule, EventBounds bounds)
    {
        (_lane, _schedule, _earlyMax) = (lane, schedule, bounds.LaneMemoryMax);
        (Room, Order) = (new LaneRoom(bounds, schedule), new SpilledOrder(Ranges));
    }

    public LaneRoom Room { get; }

    public SpilledOrder Order { get; }

    /// <summary>The bands, highest priority first.</summary>
    public List<LaneBand> Bands { get; } = [];

    public HashSet<SpilledRange> Ranges { get; } = [];

    /// <summary>Ranges that have room for further events.</summary>
    public List<SpilledRange> Requested { get; } = [];

    /// <summary>Whether the disk can have events with priorities for which no band exists.</summary>
    public bool HasUnknownBands { get; set; }

    /// <summary>Whether the disk can have events that are not assigned to their shares.</summary>
    public bool HasUnseen => HasUnknownBands || Bands.Exists(band => band.HasUnseen);

    public LaneBand BandOf(byte priority)
    {
        var index = 0;
        while (index < Bands.Count && Bands[index].Priority < priority)
        {
            index++;
        }

        if (index == Bands.Count || Bands[index].Priority != priority)
        {
            Bands.Insert(index, new LaneBand(priority) { HasUnseen = HasUnknownBands });
        }

        return Bands[index];
    }

    public LaneShare OpenShare(PendingEvent pending)
    {
        var band = BandOf(pending.Position.Priority);
        return band.ShareOf(pending) ?? AddShare(band, pending.Record.FairnessKey);
    }

    public void RemoveIfEmpty(LaneShare share)
    {
        // The share of ordinary events stays, so that an idle lane does not create it for each event.
        if (
            share.Count == 0
            && share is not { Account.Key: null, Priority: EventPosition.NormalPriority }
        )
        {
            share.Band.Shares.Remove(share.Account.Key ?? "");
            Room.ShareCount--;
            _schedule.Close(share);
        }
    }

    /// <summary>Adds an event that was just committed, unless a read has already found it.</summary>
    public void Committed(PendingEvent pending)
    {
        var band = BandOf(pending.Position.Priority);
        if (pending.Order <= band.Seen || (!band.HasUnseen && TrySee(band, pending)))
        {
            return;
        }

        band.HasUnseen = band.HasGrown = true;

        // A small tenant need not wait until a restarted node has read the whole backlog.
        if (
            pending is { IsOrdered: false, Record.FairnessKey: not null }
            && Ranges.Count > 0
            && Room.HasRoomForManyKeys
            && _early.Count < _earlyMax
            && (
                band.ShareOf(pending) is not { } share
                || (share.Spilled is null && Room.HasRoom(share))
            )
        )
        {
            _early.Add(pending.Order);
            _lane.Inbox.Recovered(pending);
            _lane.Events.Add(pending, OpenShare(pending));
        }
    }

    /// <summary>Assigns the next event of a band to its share. False if there are too many shares.</summary>
    public bool TrySee(LaneBand band, PendingEvent pending)
    {
        var share = band.ShareOf(pending);
        if (share is null && !Room.HasRoomForKey(band))
        {
            return false;
        }

        band.Seen = pending.Order;
        if (IsEarly(pending))
        {
            return true;
        }

        share ??= AddShare(band, pending.Record.FairnessKey);
        _lane.Inbox.Recovered(pending);
        _lane.Scope(pending);
        if (
            !TryPassToWatcher(share, pending)
            && (share.Spilled is not null || !TryPlace(share, pending, scan: null))
        )
        {
            var range = share.Spilled ??= Open(new SpilledRange(share, null, pending));
            Append(range, pending);
            Order.Add(range, pending);
        }

        return true;
    }

    /// <summary>Returns the range that contains an event from disk. Null if there is none.</summary>
    public SpilledRange? RangeOf(LaneBand band, PendingEvent pending)
    {
        if (band.ShareOf(pending) is not { } share || IsEarly(pending))
        {
            return null;
        }

        var range = share.Spilled;
        if (share.KeyRangeCount > 0 && !(range?.From <= pending.Order))
        {
            _lane.Scope(pending);
            range = _lane.Events.Keys.Find(pending)?.RangeOf(share);
        }

        return range?.From <= pending.Order ? range : null;
    }

    /// <summary>Loads the first event of a range. Returns false if there is no room.</summary>
    public bool TryLoad(SpilledRange range, PendingEvent pending, long scan)
    {
        (range.From, range.SinceMs) = (pending.Order, pending.SinceMs);
        _lane.Scope(pending);
        if (
            range.Chain is { } chain
                ? !Room.HasRoom(range, chain)
                : !TryPlace(range.Share, pending, scan)
        )
        {
            return false;
        }

        range.From = pending.Order.Next;
        if (range.Chain is null)
        {
            Order.Remove(range, pending);
        }
        else
        {
            _lane.Events.Add(pending, range.Share);
        }

        range.Count--;
        _schedule.Add(range.Share, -1);
        CloseIfEmpty(range);
        return true;
    }

    public void CloseIfEmpty(SpilledRange range)
    {
        if (!range.IsEmpty || !Ranges.Remove(range))
        {
            return;
        }

        if (range.Chain is { } chain)
        {
            range.Share.KeyRangeCount--;
            chain.Ranges!.Remove(range);
            chain.Ranges = chain.Ranges.Count == 0 ? null : chain.Ranges;
        }
        else
        {
            range.Share.Spilled = null;
        }

        // The remaining events were completed by runs that a former owner had started.
        _schedule.Add(range.Share, -range.Count);
        _lane.Inbox.AdjustBacklog(-range.Count);
        Order.Remove(range);
        RemoveIfEmpty(range.Share);
        if (Ranges.Count == 0 && !HasUnseen)
        {
            _early.Clear();
        }
    }

    /// <summary>Schedules a read of a range if its share or ordering key is running out of events.</summary>
    public void Request(SpilledRange? range)
    {
        if (range is { IsRequested: false } && Room.NeedsRead(range))
        {
            range.IsRequested = true;
            Requested.Add(range);
        }
    }

    /// <inheritdoc cref="SpilledOrder.MayOvertake"/>
    public bool MayOvertake(PendingEvent pending)
    {
        foreach (var band in Bands)
        {
            if (band.HasUnseen && band.Seen < pending.Order)
            {
                return true;
            }
        }

        return Ranges.Count > 0 && Order.MayOvertake(pending);
    }

    /// <summary>Adds the positions below which the function has no ready events to a commit.</summary>
    public void AddCursors(Commit commit)
    {
        if (_early.Count > 0 && Ranges.Count > 0 && !HasUnseen)
        {
            var firstSpilled = Ranges.Min(range => range.From);
            _early.RemoveWhere(order => order < firstSpilled);
        }

        foreach (var band in Bands.Where(band => band.Seen != default))
        {
            var (revision, ordinal) = Ranges
                .Where(range => range.Share.Band == band)
                .Select(range => range.From)
                .Append(_lane.Events.Tracked.LowestOf(band))
                .Min();
            commit.Cursor(
                _lane.Utf8Function,
                new EventPosition(0, band.Priority, revision, ordinal)
            );
        }
    }

    private bool IsEarly(PendingEvent pending) =>
        _early.Count > 0 && _early.Contains(pending.Order);

    private LaneShare AddShare(LaneBand band, string? key)
    {
        Room.ShareCount++;
        return band.Shares[key ?? ""] = new LaneShare(_lane, band, _schedule.Open(key))
        {
            Priority = band.Priority,
        };
    }

    /// <summary>
    /// Lets a message for a running workflow, such as a cancellation, pass the backlog of its share.
    /// </summary>
    private bool TryPassToWatcher(LaneShare share, PendingEvent pending)
    {
        if (
            !WorkflowInput.IsIn(pending.Record.Key.Span)
            || _lane.Events.Keys.Find(pending)
                is not { IsWatched: true, Ranges: null, Count: < WatchedMax }
            || (share.Spilled is not null && _early.Count >= _earlyMax)
            || Order.HasRecorded(pending)
        )
        {
            return false;
        }

        if (share.Spilled is not null)
        {
            _early.Add(pending.Order);
        }

        _lane.Events.Add(pending, share);
        return true;
    }

    /// <summary>Puts the next event of a share into memory, or into the range of its ordering key.</summary>
    private bool TryPlace(LaneShare share, PendingEvent pending, long? scan)
    {
        var chain = _lane.Events.Keys.Find(pending);
        var range = chain?.RangeOf(share);
        if (chain is null || (range is null && Room.CanBlock(share, chain)))
        {
            if (!Room.HasRoom(share))
            {
                return false;
            }

            _lane.Events.Add(pending, share);
            return true;
        }

        if (range is null)
        {
            if (!Room.ShouldPass(share, chain))
            {
                return false;
            }

            share.KeyRangeCount++;
            (chain.Ranges ??= []).Add(range = Open(new SpilledRange(share, chain, pending)));
        }

        range.PassedIn = scan ?? range.PassedIn;
        Append(range, pending);
        return true;
    }

    private SpilledRange Open(SpilledRange range)
    {
        Ranges.Add(range);
        Request(range);
        return range;
    }

    private void Append(SpilledRange range, PendingEvent pending)
    {
        range.Last = pending.Order;
        range.Count++;
        _schedule.Add(range.Share, 1);
    }
}
