namespace Waverless.Events;

/// <summary>
/// Number and size of the events that a lane (a function's event queue) holds in memory.
/// </summary>
/// <param name="Ready">Number of events that are waiting to run.</param>
/// <param name="Postponed">Number of events that wait for a retry or are being retried.</param>
/// <param name="Delayed">
/// Number of delayed messages that are due but not completely processed yet.
/// </param>
internal readonly record struct LaneCounts(int Ready, int Postponed, int Delayed)
{
    /// <summary>
    /// Estimated size in bytes. Ready events, postponed events and delayed messages each have their
    /// own total, and this value is the largest of those totals.
    /// </summary>
    public long Bytes { get; init; }

    /// <summary>
    /// Time at which the oldest waiting event began to wait, in Unix milliseconds. 0 if no event is
    /// waiting.
    /// </summary>
    public long OldestMs { get; init; }
}
