using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Logs;

/// <summary>Makes the commits of a <see cref="LogQueue"/> durable, after they have been applied.</summary>
internal interface ICommitLog
{
    /// <summary>Whether the log is outside the node's store, which is then only a copy.</summary>
    bool IsShared { get; }

    /// <summary>Whether the partition can no longer be used.</summary>
    bool IsLost { get; }

    /// <summary>Whether continuations run on the caller's task scheduler.</summary>
    bool KeepsScheduler { get; }

    /// <summary>Outcome of commits that changed nothing.</summary>
    WriteOutcome ReadOutcome { get; }

    /// <summary>Outcome of applied commits that were not appended, because the partition was lost.</summary>
    WriteOutcome UnsentOutcome { get; }

    /// <summary>Returns the rejection for commits to a lost partition.</summary>
    WriteOutcome Unavailable();

    /// <summary>Writes records to the node's store, without making them durable.</summary>
    WriteOutcome Apply(RecordBatch batch);

    /// <summary>Makes the records of one or more commits durable.</summary>
    /// <param name="before">Revision before these commits.</param>
    /// <param name="revision">Revision of the last commit.</param>
    /// <param name="records">The encoded records.</param>
    /// <param name="within">Transaction of the function that commits. Null if there is none.</param>
    /// <param name="tickets">The staged commits among these commits. Null if there are none.</param>
    ValueTask<LogOutcome> AppendAsync(
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        IExternalTransaction? within = null,
        long[]? tickets = null
    );

    /// <summary>Stores a commit with its transaction. All earlier commits must be confirmed.</summary>
    ValueTask<WriteOutcome> WriteAsync(
        RecordBatch batch,
        ulong before,
        ulong revision,
        IExternalTransaction within
    );

    /// <summary>Converts the outcome of an append to the outcome that the callers receive.</summary>
    WriteOutcome OutcomeOf(LogOutcome outcome);

    /// <summary>Stops using the partition, because the outcome of a commit is unknown.</summary>
    void MarkLost(LogOutcome outcome);

    /// <summary>Reports an unexpected exception, and stops using the partition.</summary>
    void Crash(Exception failure);
}

internal static class CommitLogs
{
    /// <summary>Returns the result for commits to a lost partition.</summary>
    public static CommitResult LostResult(this ICommitLog log)
    {
        var outcome = log.Unavailable();
        return CommitResult.Rejected(outcome.Rejection, outcome.Reason!);
    }

    /// <summary>Calls <see cref="ICommitLog.Crash"/> if a task that no code awaits fails.</summary>
    public static void Observe(this ICommitLog log, Task task)
    {
        if (!task.IsCompletedSuccessfully)
        {
            task.OnFailure(log.Crash);
        }
    }
}
