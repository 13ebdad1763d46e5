namespace Waverless.Kv;

/// <summary>
/// Connects the commit pipeline with the event queues. Provides the event completions that are not
/// stored yet, and is notified before new events are written.
/// </summary>
internal interface ICompletionSource
{
    /// <summary>
    /// Adds a partition's unwritten event completions to a commit, so that they need no separate
    /// write. Returns null if there are none.
    /// </summary>
    ICompletions? TakeInto(Commit commit, PartitionId partition);

    /// <summary>
    /// Called before a commit with an event for a function is written, so that the function's lane
    /// can wake a thread in advance.
    /// </summary>
    /// <param name="partition">Partition of the commit and the event.</param>
    /// <param name="function">Name of the function in UTF-8.</param>
    void Anticipate(PartitionId partition, ReadOnlySpan<byte> function);
}

/// <summary>Completions that were added to a commit.</summary>
internal interface ICompletions
{
    /// <summary>
    /// If the commit succeeded, ends the events that it completed. Otherwise, keeps the completions
    /// for the next commit.
    /// </summary>
    void Settle(bool committed);
}
