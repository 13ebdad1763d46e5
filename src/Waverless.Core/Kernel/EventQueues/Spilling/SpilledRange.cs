namespace Waverless.Events;

/// <summary>Events of one share that are only on disk, between the events of other shares.</summary>
/// <param name="share">The share.</param>
/// <param name="chain">Ordering key of the events. Null for all events of the share.</param>
/// <param name="first">The first event.</param>
internal sealed class SpilledRange(LaneShare share, KeyChain? chain, PendingEvent first)
{
    public LaneShare Share => share;

    public KeyChain? Chain => chain;

    /// <summary>The first event is here or later.</summary>
    public CommitOrder From { get; set; } = first.Order;

    public CommitOrder Last { get; set; } = first.Order;

    public long Count { get; set; }

    /// <summary>Approximate time since which the first event has waited, in Unix milliseconds.</summary>
    public long SinceMs { get; set; } = first.SinceMs;

    /// <summary>Number of the last scan that has passed an event of the range without loading it.</summary>
    public long PassedIn { get; set; }

    public bool IsRequested { get; set; }

    /// <summary>Number of the range in the <see cref="SpilledOrder"/>. 0 if it has none.</summary>
    public int Tag { get; set; }

    public bool IsEmpty => From > Last;
}
