using Waverless.Kv.Logs;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>The statements and the commit of one run in the transaction of a group.</summary>
internal sealed class GroupMember(
    SqlGroups groups,
    string function,
    List<QueuedStatement> statements
) : IExternalTransaction
{
    private TaskCompletionSource<LogOutcome>? _outcome;

    public string Function => function;

    public List<QueuedStatement> Statements => statements;

    /// <summary>Null if the run commits nothing to a partition.</summary>
    public LogHead? Head { get; private set; }

    public StagedCommit Commit { get; private set; }

    /// <summary>Finds the commit after a lost response. Null without a commit.</summary>
    public Log.LogResolver? Resolver { get; private set; }

    public TransactionFailure? Failure => null;

    public bool IsQueued => true;

    public bool IsChecked => false;

    public bool IsIndependent { get; set; }

    /// <summary>Returns <see cref="LogOutcome.TransactionFailed"/> if the run must commit alone.</summary>
    public Task<LogOutcome> CommitAsync(
        LogHead? head,
        StagedCommit commit,
        Log.LogResolver? resolver = null
    )
    {
        (Head, Commit, Resolver) = (head, commit, resolver);
        var outcome = _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
        groups.Add(this);
        return outcome.Task;
    }

    public void Complete(LogOutcome outcome) => _outcome?.TrySetResult(outcome);
}
