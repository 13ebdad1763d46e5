namespace Waverless.Kv;

/// <summary>
/// Connects the commit pipeline with the event queues. Provides pending completions, which are
/// operations that mark events as processed. The pipeline also calls this interface before new events
/// are written.
/// </summary>
internal interface ICompletionSource
{
    /// <summary>
    /// Adds a partition's unwritten event completions to a commit, so that they need no separate
    /// write. Returns null if there are none.
    /// </summary>
    ICompletions? TakeInto(Commit commit, PartitionId partition);

    /// <summary>
    /// Called before a commit that creates an event is written. The event queue of the triggered
    /// function can then wake a thread in advance.
    /// </summary>
    /// <param name="partition">Partition of the commit and the event.</param>
    /// <param name="function">Name of the function in UTF-8.</param>
    void Anticipate(PartitionId partition, ReadOnlySpan<byte> function);
}

/// <summary>The processed events that one commit marks as completed.</summary>
internal interface ICompletions
{
    /// <summary>
    /// Called with the outcome of the commit. If the commit succeeded, the events are finished.
    /// Otherwise, a later commit must mark them as completed.
    /// </summary>
    void Settle(bool committed);
}
