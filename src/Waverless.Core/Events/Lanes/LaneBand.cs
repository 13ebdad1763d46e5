namespace Waverless.Events;

/// <summary>
/// Tracks which ready events of one priority are in memory and whether there are more on disk. Not
/// thread-safe: callers hold the lock of the lane.
/// </summary>
internal sealed class LaneBand(byte priority)
{
    /// <summary>Priority of the events.</summary>
    public byte Priority => priority;

    /// <summary>
    /// Highest position of any event that has been held in memory. Reads from disk continue after
    /// this position.
    /// </summary>
    public EventPosition Last { get; set; } = new(0, priority, 0, 0);

    /// <summary>Whether there are events after <see cref="Last"/> that are only on disk.</summary>
    public bool IsSpilled { get; set; }

    /// <summary>
    /// Whether an event was spilled (stored only on disk) since the current page read began. The page
    /// may be missing that event.
    /// </summary>
    public bool SpilledSinceRead { get; set; }

    /// <summary>Positions of the events in memory whose records are not deleted yet.</summary>
    public OutstandingPositions Outstanding { get; } = new();

    public bool WasLoaded(in EventPosition position) =>
        (position.Revision, position.Ordinal).CompareTo((Last.Revision, Last.Ordinal)) <= 0;

    /// <summary>Records that an event is stored only on disk and not in memory.</summary>
    public void Spill() => IsSpilled = SpilledSinceRead = true;
}
