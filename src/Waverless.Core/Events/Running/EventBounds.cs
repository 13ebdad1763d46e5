namespace Waverless.Events;

/// <summary>Limits for the events that a node keeps in memory.</summary>
internal sealed record EventBounds
{
    /// <summary>
    /// Maximum number of ready events in memory per function and partition. Further events wait on
    /// disk.
    /// </summary>
    public int LaneMemoryMax { get; init; } = 4_096;

    /// <summary>
    /// Maximum size in bytes of the events in memory per function and partition. The limit applies
    /// separately to ready events, to events that wait for a retry, and to delayed messages that
    /// have become ready. Further events wait on disk.
    /// </summary>
    public int LaneBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// Maximum number of postponed events in memory per function and partition. A postponed event
    /// waits for a retry or a due time. When the limit is reached, the function starts no new event
    /// until a postponed event has ended.
    /// </summary>
    public int LanePostponedMax { get; init; } = 65_536;

    /// <summary>
    /// Maximum number of threads that slow synchronous functions can occupy at once. A function is
    /// slow if it typically runs for 50 ms or more. The remaining threads are free for short
    /// functions.
    /// </summary>
    public int LongDrainsMax { get; init; } = 192;

    /// <summary>
    /// Maximum number of due delayed messages in memory per function and partition. Further messages
    /// wait on disk.
    /// </summary>
    public int LaneDelayedMax { get; init; } = 4_096;

    /// <summary>
    /// Maximum number of parked events per function and partition. A parked event has failed and waits
    /// until a user replays or drops it. Events beyond the limit become dead letters.
    /// </summary>
    public int ParkedMax { get; init; } = 1_000;

    /// <summary>
    /// Maximum delay in milliseconds before an event is stored as completed. The delay lets the
    /// completion share a disk write with another commit. Applies only if the store forces each write
    /// to the disk. There is no delay if a caller waits for the event.
    /// </summary>
    public int CompletionDelayMsMax { get; init; } = 2;
}
