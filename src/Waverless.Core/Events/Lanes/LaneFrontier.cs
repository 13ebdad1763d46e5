using System.Diagnostics.CodeAnalysis;

namespace Waverless.Events;

/// <summary>
/// Tracks which events of a lane (a function's event queue) are in memory. For each priority, the
/// events up to a certain position have been loaded. Later events are only on disk and are read in
/// the order of their positions. Not thread-safe: callers must hold the lane's lock.
/// </summary>
internal sealed class LaneFrontier
{
    private readonly SortedList<byte, LaneBand> _bands = [];
    private LaneBand? _latest;

    // Since the node started, no read from disk has reached this priority or a higher priority
    // number. The disk may hold unknown events with those priorities. 256 if no priority is unknown.
    private int _unknownFrom = byte.MaxValue + 1;

    // Priority at which the current read from disk starts.
    private int _reading;

    /// <summary>Whether there may be events that are only on disk.</summary>
    public bool IsSpilled { get; private set; }

    public IList<LaneBand> Bands => _bands.Values;

    /// <summary>
    /// Sets the initial state after a restart: all events are on disk and none is in memory.
    /// </summary>
    public void BeginSpilled()
    {
        _unknownFrom = 0;
        IsSpilled = true;
    }

    /// <summary>Records the position of a newly committed event.</summary>
    /// <returns>
    /// True if the caller should add the event to memory. False if the event must stay on disk for
    /// now, or if it was already loaded.
    /// </returns>
    public bool TryAdvance(in EventPosition position, bool hasRoom)
    {
        var band = BandOf(position.Priority);
        if (band.WasLoaded(position))
        {
            return false;
        }

        if (band.IsSpilled || !hasRoom)
        {
            band.Spill();
            IsSpilled = true;
            return false;
        }

        band.Last = position;
        return true;
    }

    /// <summary>Starts a read and returns the position after which the read begins.</summary>
    public EventPosition BeginRead()
    {
        var band = FirstSpilled();
        _reading = band?.Priority ?? _unknownFrom;
        foreach (var later in _bands.Values)
        {
            later.SpilledSinceRead &= later.Priority < _reading;
        }

        return band?.Last ?? new EventPosition(0, (byte)_reading, 0, 0);
    }

    /// <summary>
    /// Adds the position of an event that was read from disk. Returns false if the event was
    /// already in memory.
    /// </summary>
    public bool TryAdvanceByRead(in EventPosition position)
    {
        var isUnknown = position.Priority >= _unknownFrom;
        var band = BandOf(position.Priority);
        band.IsSpilled |= isUnknown;
        if (band.WasLoaded(position))
        {
            return false;
        }

        band.Last = position;
        return true;
    }

    /// <summary>
    /// Ends the read that <see cref="BeginRead"/> started. First call <see cref="TryAdvanceByRead"/>
    /// for each event that was read.
    /// </summary>
    public void EndRead(in EventPosition last, bool isLast)
    {
        // The caller skips records that it cannot decode. Always advance past the last record, so
        // that the next read does not return the skipped records again.
        if (last != default)
        {
            TryAdvanceByRead(last);
        }

        var end = isLast ? byte.MaxValue + 1 : last.Priority;
        foreach (var band in _bands.Values)
        {
            if (band.Priority >= _reading && band.Priority < end)
            {
                band.IsSpilled = band.SpilledSinceRead;
            }
        }

        _unknownFrom = isLast
            ? byte.MaxValue + 1
            : Math.Max(_unknownFrom, Math.Min(end + 1, byte.MaxValue + 1));
        IsSpilled = _unknownFrom <= byte.MaxValue || FirstSpilled() is not null;
    }

    public LaneBand BandOf(byte priority)
    {
        if (_latest is { } latest && latest.Priority == priority)
        {
            return latest;
        }

        if (!_bands.TryGetValue(priority, out var band))
        {
            band = new LaneBand(priority) { IsSpilled = priority >= _unknownFrom };
            _bands.Add(priority, band);
        }

        return _latest = band;
    }

    public bool TryFind(byte priority, [NotNullWhen(true)] out LaneBand? band) =>
        _bands.TryGetValue(priority, out band);

    private LaneBand? FirstSpilled()
    {
        foreach (var band in _bands.Values)
        {
            if (band.IsSpilled && band.Priority < _unknownFrom)
            {
                return band;
            }
        }

        return null;
    }
}
