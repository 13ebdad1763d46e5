using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Sql;

/// <summary>Ends an invocation that has queried rows without a database transaction.</summary>
internal sealed class QueryCommit(InvocationRun run) : ICommitCoordinator
{
    public async ValueTask<FunctionOutcome> FinishAsync(InvocationResult result)
    {
        var final = new FinalCommit(run);
        var isCheckedByCommit =
            result.IsCompleted && run.Transaction is { HasWrites: true, Writes.IsReadOnly: false };
        return !isCheckedByCommit && await final.FindConflictAsync(result) is { } conflict
            ? conflict
            : await final.FinishAsync(result);
    }

    public void Bind(Commit commit) { }

    public FunctionOutcome? Explain(in CommitResult rejected) => null;
}
