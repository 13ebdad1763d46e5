using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.Sql;

/// <summary>Ends an invocation that has queried rows without a database transaction.</summary>
internal sealed class QueryCommit(InvocationRun run) : ICommitCoordinator
{
    /// <summary>The error of a query that has ended the function. Null for none.</summary>
    public TransactionFailure? Failure { get; set; }

    public async ValueTask<FunctionOutcome> FinishAsync(InvocationResult result)
    {
        var final = new FinalCommit(run);
        if (Failure is { Status: InvocationStatus.Conflict } failure)
        {
            run.ReleaseLocks();
            return final.Conflicted(failure.Reason) with { IsStatementError = true };
        }

        var isCheckedByCommit =
            result.IsCompleted && run.Transaction is { HasWrites: true, Writes.IsReadOnly: false };
        return !isCheckedByCommit && await final.FindConflictAsync(result) is { } conflict
            ? conflict
            : await final.FinishAsync(result);
    }

    public void Bind(Commit commit) { }

    public FunctionOutcome? Explain(in CommitResult rejected) => null;
}
