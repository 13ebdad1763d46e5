using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Assigns each ready event of a lane to its share, and tracks the events that do not fit into memory.
/// Not thread-safe.
/// </summary>
/// <remarks>
/// The store has no index by fairness key. A share that is full only records where its further events
/// begin and end, and <see cref="LaneScan"/> loads them later. An event of another share enters memory
/// directly from its commit.
/// </remarks>
internal sealed class LaneSpill(
    OwnedPartition partition,
    FunctionAddress address,
    LaneIndex index,
    LaneQueue queue,
    FairSchedule schedule,
    StartPolicy policy,
    EventParts parts
)
{
    /// <summary>Number of messages for a running receiver that need no room in their share.</summary>
    private const int WatchedMax = 16;

    private readonly int _earlyMax = parts.Bounds.LaneMemoryMax;

    // New events that entered memory ahead of unseen or spilled events. Reads skip them.
    private readonly HashSet<CommitOrder> _early = [];

    // The ordering keys of the spilled events that are findable.
    private HashSet<KvKey>? _findable;

    private (ulong Version, PartitionKeySource? Source, bool HasTenants) _scope;

    /// <summary>Null until the lane has had a cancellation or termination that passes pauses.</summary>
    public SpilledStops? Stops { get; private set; }

    /// <summary>Whether the lane has had a <see cref="EventTraits.Findable"/> event.</summary>
    public bool HasSeenFindable { get; private set; }

    public bool MayHaveSpilledFindable => _findable is not null;

    /// <summary>Returns whether a key has an event in memory, or a findable one in a range.</summary>
    public bool HasKey(KvKey key) =>
        queue.Keys.Find(key) is not null || _findable?.Contains(key) == true;

    /// <summary>Like <see cref="HasKey"/>, but false once the key's first event has started.</summary>
    public bool HasUnstarted(KvKey key) =>
        queue.Keys.Find(key) is { IsHeld: true } chain
            ? chain is { IsReady: true, Head.Record.Attempt: 0 }
            : HasKey(key);

    /// <summary>Adds the partition key of a message to its ordering key.</summary>
    public void Scope(PendingEvent pending)
    {
        // Events that wait in memory or on disk must have the same ordering key as later events.
        if (
            parts.Catalog.Current is var catalog
            && catalog.Version != _scope.Version
            && index.Ranges.Count + queue.Keys.Count == 0
        )
        {
            _scope = (
                catalog.Version,
                catalog.TryFind(address.App, address.Function, out var found)
                    ? found.Manifest.PartitionBy
                    : null,
                found?.App.Manifest.HasTenants == true
            );
        }

        HasSeenFindable |= pending.Record.Has(EventTraits.Findable);
        if (
            pending.Record is { Kind: EventKind.Message } message
            && message.Has(EventTraits.Merged)
            && catalog.Plugins.Find<IEventHolder>() is { } holder
        )
        {
            var key = _scope.Source?.InEvent(message) ?? message.PartitionKey;
            pending.OrderBy(holder.OrderingKeyOf(message, key));
            return;
        }

        pending.ScopeOrder(_scope.Source, _scope.HasTenants);
    }

    /// <summary>Adds an event that was just committed, unless a read has already found it.</summary>
    public void Committed(PendingEvent pending)
    {
        var band = index.BandOf(pending.Position.Priority);
        if (pending.Order <= band.Seen || (!band.HasUnseen && TrySee(band, pending)))
        {
            return;
        }

        band.HasUnseen = band.HasGrown = true;

        // A small tenant need not wait until a restarted node has read the whole backlog.
        if (
            pending is { IsOrdered: false, Record.FairnessKey: not null }
            && index.Ranges.Count > 0
            && index.Room.HasRoomForManyKeys
            && _early.Count < _earlyMax
            && (
                band.ShareOf(pending) is not { } share
                || (share.Spilled is null && index.Room.HasRoom(share))
            )
        )
        {
            _early.Add(pending.Order);
            partition.Recovered(pending);
            queue.Add(pending, index.OpenShare(pending));
        }
    }

    /// <summary>Assigns the next event of a band to its share. False if there are too many shares.</summary>
    public bool TrySee(LaneBand band, PendingEvent pending)
    {
        var share = band.ShareOf(pending);
        if (share is null && !index.Room.HasRoomForKey(band))
        {
            policy.OnKeyRefused();
            return false;
        }

        band.Seen = pending.Order;
        if (IsEarly(pending))
        {
            return true;
        }

        share ??= index.AddShare(band, pending.Record.FairnessKey);
        if (pending.Position.Revision < partition.FirstLiveRevision)
        {
            policy.Recover(pending, share);
        }

        partition.Recovered(pending);
        Scope(pending);
        var isStop = pending.Record.Has(EventTraits.Stops);
        if (
            !TryPassBacklog(share, pending, isStop)
            && (share.Spilled is not null || !TryPlace(share, pending, scan: null))
        )
        {
            var range = share.Spilled ??= Open(new SpilledRange(share, null, pending));
            Append(range, pending);
            index.Order.Add(range, pending);
        }

        if (isStop)
        {
            (Stops ??= new(index, queue, _earlyMax)).Add(pending);
        }

        return true;
    }

    /// <summary>Loads an event without room if <see cref="Stops"/> selects the event.</summary>
    public void LoadIfStopped(PendingEvent pending)
    {
        Scope(pending);
        if (pending.IsOrdered && Find(pending) is { } range && Stops!.Select(pending))
        {
            range.From = range.Chain is null ? range.From : pending.Order.Next;
            _early.Add(pending.Order);
            queue.Add(pending, range.Share);
            Leave(range, pending);
            CloseIfEmpty(range);
        }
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
            Scope(pending);
            range = queue.Keys.Find(pending)?.RangeOf(share);
        }

        return range?.From <= pending.Order ? range : null;
    }

    /// <summary>Returns the range of any stored event. Null if the event is not spilled.</summary>
    public SpilledRange? Find(PendingEvent stored) =>
        stored.State == EventState.Ready
        && RangeOf(index.BandOf(stored.Position.Priority), stored) is { } range
        && stored.Order <= range.Last
            ? range
            : null;

    /// <summary>Removes a deleted event from its range. Returns false if it is in none.</summary>
    /// <remarks>If a read has already passed the event, it counts until its range ends.</remarks>
    public bool Remove(PendingEvent stored, bool isReading)
    {
        _findable?.Remove(stored.OrderingKey);
        if (Find(stored) is not { } range)
        {
            return false;
        }

        if (isReading)
        {
            _early.Add(stored.Order);
        }

        Scope(stored);
        Leave(range, stored);
        return true;
    }

    /// <summary>Loads the first event of a range. Returns false if there is no room.</summary>
    public bool TryLoad(SpilledRange range, PendingEvent pending, long scan)
    {
        (range.From, range.SinceMs) = (pending.Order, pending.SinceMs);
        Scope(pending);
        if (
            range.Chain is { } chain
                ? !index.Room.HasRoom(range, chain)
                : !TryPlace(range.Share, pending, scan)
        )
        {
            return false;
        }

        range.From = pending.Order.Next;
        if (range.Chain is not null)
        {
            queue.Add(pending, range.Share);
        }

        _findable?.Remove(pending.OrderingKey);
        Leave(range, pending);
        CloseIfEmpty(range);
        return true;
    }

    public void CloseIfEmpty(SpilledRange range)
    {
        if (!range.IsEmpty || !index.Ranges.Remove(range))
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
        schedule.Add(range.Share, -range.Count);
        partition.AdjustBacklog(-range.Count);
        index.Order.Remove(range);
        index.RemoveIfEmpty(range.Share);
        if (index.Ranges.Count == 0 && !index.HasUnseen)
        {
            _early.Clear();
            _findable = null;
        }
    }

    /// <summary>Adds the positions below which the function has no ready events to a commit.</summary>
    public void AddCursors(Commit commit, byte[] function)
    {
        if (_early.Count > 0 && index.Ranges.Count > 0 && !index.HasUnseen)
        {
            var firstSpilled = index.Ranges.Min(range => range.From);
            _early.RemoveWhere(order => order < firstSpilled);
        }

        foreach (var band in index.Bands.Where(band => band.Seen != default))
        {
            var (revision, ordinal) = index
                .Ranges.Where(range => range.Share.Band == band)
                .Select(range => range.From)
                .Append(queue.Tracked.LowestOf(band))
                .Min();
            commit.Cursor(function, new EventPosition(0, band.Priority, revision, ordinal));
        }
    }

    private bool IsEarly(PendingEvent pending) =>
        _early.Count > 0 && _early.Contains(pending.Order);

    /// <summary>
    /// Lets a stop, or a message for a running receiver, pass the backlog of its share.
    /// </summary>
    private bool TryPassBacklog(LaneShare share, PendingEvent pending, bool isStop)
    {
        if (
            !pending.Record.Has(EventTraits.Addressed)
            || (queue.Keys.Find(pending), isStop && share.Spilled is not null && !index.HasUnseen)
                is not (

                    ({ IsWatched: true, Ranges: null, Count: < WatchedMax }, _)
                    or
                    (null or { Ranges: null }, true)
                )
            || (share.Spilled is not null && _early.Count >= _earlyMax)
            || index.Order.HasRecorded(pending)
        )
        {
            return false;
        }

        if (share.Spilled is not null)
        {
            _early.Add(pending.Order);
        }

        queue.Add(pending, share);
        return true;
    }

    /// <summary>Puts the next event of a share into memory, or into the range of its ordering key.</summary>
    private bool TryPlace(LaneShare share, PendingEvent pending, long? scan)
    {
        var chain = queue.Keys.Find(pending);
        var range = chain?.RangeOf(share);
        if (chain is null || (range is null && index.Room.CanBlock(share, chain)))
        {
            if (!index.Room.HasRoom(share))
            {
                return false;
            }

            queue.Add(pending, share);
            return true;
        }

        if (range is null)
        {
            if (!index.Room.ShouldPass(share, chain))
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
        index.Ranges.Add(range);
        index.Request(range);
        return range;
    }

    private void Leave(SpilledRange range, PendingEvent pending)
    {
        if (range.Chain is null)
        {
            index.Order.Remove(range, pending);
        }

        range.Count--;
        schedule.Add(range.Share, -1);
    }

    private void Append(SpilledRange range, PendingEvent pending)
    {
        if (pending.Record.Has(EventTraits.Findable))
        {
            (_findable ??= []).Add(pending.OrderingKey);
        }

        range.Last = pending.Order;
        range.Count++;
        schedule.Add(range.Share, 1);
    }
}
