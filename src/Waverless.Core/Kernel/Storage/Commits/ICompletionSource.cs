namespace Waverless.Kv;

/// <summary>
/// Connects the commit pipeline to the event queues. The pipeline uses this interface to collect
/// completions and to announce new events. A completion marks an event as processed.
/// </summary>
internal interface ICompletionSource
{
    /// <summary>
    /// Adds a partition's unwritten event completions to a commit, so that they need no separate
    /// write. Returns null if there are none.
    /// </summary>
    ICompletions? TakeInto(Commit commit, PartitionId partition);

    /// <summary>
    /// Notifies a function's event queue that an event is about to be committed, so that the queue
    /// can wake a thread in advance.
    /// </summary>
    /// <param name="partition">Partition of the commit and the event.</param>
    /// <param name="function">Name of the function in UTF-8.</param>
    void WakeAhead(PartitionId partition, ReadOnlySpan<byte> function);
}

/// <summary>The processed events that one commit marks as completed.</summary>
internal interface ICompletions
{
    /// <summary>
    /// Called with the outcome of the commit. If the commit succeeded, the events are completed. If
    /// the commit failed, a later commit must mark the events as completed.
    /// </summary>
    void Settle(bool committed);
}
