namespace Waverless.Kv.Logs;

/// <summary>
/// A shared log in which the transactions of several functions can commit at once. Each transaction
/// stores its commit without a revision. The owner of the partition then moves these staged commits to
/// the log, or the next owner does. Thread-safe.
/// </summary>
internal interface IStagingLog
{
    /// <summary>Stores a commit in a function's transaction, and commits that transaction.</summary>
    ValueTask<LogOutcome> StageAsync(
        LogHead head,
        StagedCommit commit,
        IExternalTransaction within
    );

    /// <summary>
    /// Appends an entry like <see cref="ISharedLog.AppendAsync"/>, and atomically deletes the staged
    /// commits that the entry contains. Returns <see cref="LogOutcome.HistoryLost"/> if one is missing.
    /// </summary>
    ValueTask<LogOutcome> AppendStagedAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        long[] tickets
    );
}

/// <summary>A commit that is durable, but has no revision yet.</summary>
/// <param name="Ticket">Identifies and orders the staged commits of a partition.</param>
/// <param name="Encoded">The commit. Empty if the ticket was cancelled.</param>
internal readonly record struct StagedCommit(long Ticket, byte[] Encoded);
