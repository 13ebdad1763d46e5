using Waverless.Kv.Logs;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost : ITransactionHost
{
    // These fields need no reset, because the invocation host of a .NET function is never reused.
    private ISharedTransaction? _shared;
    private Func<ValueTask>? _release;

    // False for workflows, because each workflow step opens its own database connection.
    public bool UsesTransaction =>
        Function is { UsesTransaction: true, Manifest.IsWorkflow: false };

    /// <summary>
    /// Whether the invocation must also commit to its partition. If true, the function's database
    /// transaction becomes part of that commit. If false, the transaction commits separately.
    /// </summary>
    private bool IsBoundToPartition =>
        _transaction is not null
        || _call.Lane is not null
        || _call.Claim is not null
        || !_locks.IsEmpty
        || (_call.ResultSlot is { } answer && answer.Partition == Call.Home);

    public void DemandTransaction()
    {
        var function = Function;
        if (!_isAtomic)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"'{function.Address}' commits each write immediately, so it cannot use a database "
                    + "transaction. Use 'commit: atomic', which is the default."
            );
        }

        function.UsesTransaction = true;
    }

    public void Join(ISharedTransaction transaction, Func<ValueTask> release) =>
        (_shared, _release) = (transaction, release);

    /// <summary>
    /// Ends an invocation that has a database transaction. The transaction and the invocation's writes
    /// are committed together or rolled back together.
    /// </summary>
    private async ValueTask<FunctionOutcome> FinishSharedAsync(
        ISharedTransaction shared,
        InvocationResult result
    )
    {
        var mustWait = false;
        try
        {
            if (shared.Failure is { Status: InvocationStatus.Conflict } conflict)
            {
                return Rejected(conflict);
            }

            // Another invocation may have exclusive access to the partition and be waiting for this
            // function's row locks. Waiting for the partition here would then deadlock. Roll back
            // instead, and run the function again after the other invocation.
            mustWait = result.IsCompleted && MustWaitForTurn && runner.Turns.IsTaken(Call.Home);
            if (mustWait)
            {
                return Rejected(
                    new TransactionFailure(
                        InvocationStatus.Conflict,
                        $"Another call had the exclusive right to commit in {Call.Home}."
                    )
                );
            }

            if (
                !result.IsCompleted
                || _transaction is { IsConflicted: true }
                || Call.Replay?.Preview is not null
            )
            {
                return await FinishUnsharedAsync(result);
            }

            var hasChanges = await shared.CompleteAsync();
            if (shared.Failure is null)
            {
                if (HasToCommit() || (hasChanges && IsBoundToPartition))
                {
                    return await CommitAtomicAsync(EnsureTransaction(Function), result);
                }

                await shared.CommitAsync();
            }

            return shared.Failure is { } failure
                ? Rejected(failure)
                : await FinishUnsharedAsync(result);
        }
        finally
        {
            var released = ReleaseAsync(shared.WhenIdle, _release!);
            if (shared.WhenIdle.IsCompleted)
            {
                await released;
            }

            if (mustWait)
            {
                await WaitForTurnsAsync();
            }
        }
    }

    private static async Task ReleaseAsync(Task idle, Func<ValueTask> release)
    {
        try
        {
            await idle;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Ignored, because the database transaction has already reported this failure.
        }

        await release();
    }

    private FunctionOutcome Rejected(TransactionFailure failure)
    {
        _locks.ReleaseAll();
        return failure.Status == InvocationStatus.Conflict
            ? Conflicted(failure.Reason)
            : Failed(failure.Status, failure.Reason);
    }
}
