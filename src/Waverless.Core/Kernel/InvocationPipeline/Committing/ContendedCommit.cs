using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>Ends an invocation that has read or written hot keys.</summary>
/// <param name="run">The run that has ended.</param>
/// <param name="coordinator">Null if the run has no effects outside the store.</param>
internal readonly struct ContendedCommit(InvocationRun run, ICommitCoordinator? coordinator)
{
    /// <summary>Commits under the key holds. Returns when the data that the run read is durable.</summary>
    /// <param name="result">Result of the function.</param>
    /// <param name="written">Hot keys that the run has written. Null if there are none.</param>
    public async ValueTask<FunctionOutcome> FinishAsync(
        InvocationResult result,
        List<HotKey>? written
    )
    {
        var holds = run.EnsureHolds();
        var transaction = run.EnsureTransaction();
        var final = new FinalCommit(run);
        FunctionOutcome outcome;
        try
        {
            if (!transaction.IsConflicted)
            {
                var commits =
                    result.IsCompleted && (coordinator is not null || final.HasToCommit());
                run.Contention.RecordUses(run, holds, commits);
                for (var i = 0; commits && i < written?.Count; i++)
                {
                    await holds.EnterWriteAsync(written[i]);
                }
            }

            if (holds.Missed is not null)
            {
                _ = transaction.MarkConflicted();
            }

            // The external effects would outlast the loss of a commit that the function has read.
            if (coordinator is not null && !await transaction.IsDurableAsync())
            {
                result = Lost(InvocationStatus.Unavailable);
            }

            outcome = await (coordinator?.FinishAsync(result) ?? final.FinishAsync(result));
        }
        finally
        {
            holds.Release();
        }

        if (outcome.IsConflict || outcome.CompletionCommitted || await transaction.IsDurableAsync())
        {
            return outcome;
        }

        // A commit can be stored although the node got no confirmation for the commit before it.
        return outcome.Result.Status is InvocationStatus.StorageFailed or InvocationStatus.NodeLost
            ? new FunctionOutcome(Lost(outcome.Result.Status), false)
            : new FunctionOutcome(Lost(InvocationStatus.Unavailable), false);
    }

    private InvocationResult Lost(InvocationStatus status) =>
        InvocationResult
            .Fail(status, UnconfirmedState.DescribeLoss(run.Call.Home))
            .WithFunction(run.Call.Address);
}
