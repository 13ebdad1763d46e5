namespace Waverless.Events;

/// <summary>
/// Plans a lane's reads of ready events, and applies them. Not thread-safe.
/// </summary>
/// <remarks>
/// Ranges are loaded in rounds, in the order of the disk, so that no range starves. A scan is a sequence of
/// adjacent pages. It also fills all other ranges that begin within it.
/// </remarks>
internal sealed class LaneScan(LaneIndex index, LaneQueue queue, LaneSpill spill)
{
    // A range whose events are far apart gives way to the other ranges after this many pages.
    private const int PagesPerSlice = 32;

    private readonly Queue<SpilledRange> _round = new();
    private SpilledRange? _current;
    private int _pages;
    private long _number;
    private (LaneBand? Band, CommitOrder From, CommitOrder Next) _scan;
    private bool _hasLoadedLast;

    public enum Purpose
    {
        /// <summary>Loads spilled events.</summary>
        Load,

        /// <summary>Assigns unseen events to their shares.</summary>
        See,

        /// <summary>Adds spilled events to the <see cref="SpilledOrder"/>.</summary>
        Record,

        /// <summary>Loads the events that <see cref="SpilledStops"/> selects.</summary>
        Stop,
    }

    public bool NeedsRead =>
        index.Requested.Count > 0
        || index.Order.Unrecorded is not null
        || FindUnseen() is not null
        || spill.Stops?.NeedsRead == true;

    /// <summary>Returns the next read. Null if none is needed. A read that fails needs no cleanup.</summary>
    public Read? Plan()
    {
        Read? other =
            FindUnseen() is { } band
                ? new(Purpose.See, band, band.Seen.Next, new(ulong.MaxValue, 0))
            : index.Order.Unrecorded is var (from, last)
                ? new(Purpose.Record, index.BandOf(EventPosition.NormalPriority), from, last)
            : spill.Stops?.Plan() is { } pass ? new(Purpose.Stop, pass.Band, pass.From, pass.Last)
            : null;
        _hasLoadedLast =
            (other is null || !_hasLoadedLast) && (_current ??= NextRange()) is not null;
        other?.Band.HasGrown = false;
        return _hasLoadedLast
            ? new(Purpose.Load, _scan.Band!, _scan.Next, _scan.Band!.Seen)
            : other;
    }

    public void Apply(Read read, EventPage page)
    {
        var isLast = page.IsLast || page.Last.Priority != read.Band.Priority;
        var last = isLast ? read.Last : CommitOrder.Min(read.Last, CommitOrder.Of(page.Last));
        page.Events.RemoveAll(pending =>
            pending.Position.Priority != read.Band.Priority || pending.Order > read.Last
        );
        switch (read.Purpose)
        {
            case Purpose.Load:
                Load(read.Band, page.Events, last);
                break;
            case Purpose.Record:
                Record(read, page.Events, last);
                break;
            case Purpose.Stop:
                page.Events.ForEach(spill.LoadIfStopped);
                spill.Stops!.Advance(last);
                break;
            case Purpose.See
                when page.Events.TrueForAll(pending => spill.TrySee(read.Band, pending)):
                // The page can end with records that could not be decoded.
                read.Band.Seen = isLast ? read.Band.Seen : last;
                read.Band.HasUnseen = !isLast || read.Band.HasGrown;
                break;
            default:
                break;
        }

        queue.AdvanceStalled();
    }

    private LaneBand? FindUnseen()
    {
        LaneBand? found = null;
        foreach (var band in index.Bands)
        {
            // Ordered events wait for the band that is furthest behind.
            found = index.Room.NeedsUnseen(band) && !(found?.Seen <= band.Seen) ? band : found;
        }

        return found;
    }

    private bool IsInScan(SpilledRange range) =>
        range.Share.Band == _scan.Band && range.From >= _scan.From && range.PassedIn != _number;

    private SpilledRange? NextRange()
    {
        while (_round.Count > 0 || BeginRound())
        {
            var range = _round.Dequeue();
            range.IsRequested = false;
            if (!index.Room.NeedsRead(range))
            {
                continue;
            }

            if (range.PassedIn == _number && _scan.Band is not null)
            {
                // The range has had its slice in this round.
                index.Request(range);
                continue;
            }

            if (!IsInScan(range) || range.From > _scan.Next)
            {
                _scan = (range.Share.Band, range.From, range.From);
                _number++;
            }

            _pages = 0;
            return range;
        }

        return null;
    }

    private bool BeginRound()
    {
        foreach (var range in index.Requested.OrderBy(range => (range.Share.Priority, range.From)))
        {
            _round.Enqueue(range);
        }

        index.Requested.Clear();
        _scan = default;
        return _round.Count > 0;
    }

    private void Load(LaneBand band, List<PendingEvent> events, CommitOrder last)
    {
        foreach (var pending in events)
        {
            if (
                spill.RangeOf(band, pending) is { } range
                && IsInScan(range)
                && !spill.TryLoad(range, pending, _number)
            )
            {
                range.PassedIn = _number;
            }
        }

        _scan.Next = last.Next;
        var current = _current!;
        if (IsInScan(current))
        {
            current.From = CommitOrder.Max(current.From, _scan.Next);
            spill.CloseIfEmpty(current);
        }

        if (current.IsEmpty || !IsInScan(current) || ++_pages == PagesPerSlice)
        {
            _current = null;
            index.Request(current);
        }
    }

    private void Record(Read read, List<PendingEvent> events, CommitOrder last)
    {
        foreach (var pending in events)
        {
            spill.Scope(pending);
            if (
                index.Order.IsOfUnrecordedKind(pending)
                && spill.RangeOf(read.Band, pending) is { Chain: null } range
            )
            {
                index.Order.Add(range, pending);
            }
        }

        index.Order.Unrecorded = last < read.Last ? (last.Next, read.Last) : null;
    }

    /// <summary>A read of one page. Events after <paramref name="Last"/> are ignored.</summary>
    public sealed record Read(Purpose Purpose, LaneBand Band, CommitOrder From, CommitOrder Last);
}
