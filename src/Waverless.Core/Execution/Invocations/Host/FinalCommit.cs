using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Timers;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>Ends an invocation. Commits its buffered writes and then releases its locks.</summary>
/// <param name="run">The run that has ended.</param>
/// <param name="shared">Database transaction that is part of the commit. Null if there is none.</param>
internal readonly struct FinalCommit(InvocationRun run, ISharedTransaction? shared)
{
    public bool MustWaitForCommitRight =>
        !run.Contention.CommitRights.IsEmpty
        && run.Attempt.Rerun?.CommitRight is not { IsHeld: true };

    /// <summary>Whether the call would run again on a new owner of its partition.</summary>
    private bool CanMove =>
        run is { Calls: null, Attempt.Claim: null, Function.Affinity.IsUnrestricted: true }
        && run.Call.Request is { Filter: null, IsLastAttempt: false }
        && run.Call
            is { CanRunAgain: true, Trigger: not TriggerKind.Rpc, Request.Payload.Reader: null };

    public bool HasToCommit() =>
        run.Transaction is { HasWrites: true }
        || run.Calls is { HasStored: true }
        || run.Call.Idempotency is not null
        || run.EndedJob is not null;

    public ValueTask<FunctionOutcome> FinishAsync(InvocationResult result)
    {
        if (run.Transaction is { IsConflicted: true } && MayRunAgain(result.Status))
        {
            run.ReleaseLocks();
            return new ValueTask<FunctionOutcome>(Conflicted());
        }

        if (run.IsAtomic && result.IsCompleted && HasToCommit())
        {
            return CommitAtomicAsync(run.EnsureTransaction(), result);
        }

        run.ReleaseLocks();
        var named = result.IsCompleted ? result : result.WithFunction(run.Call.Address);

        // The completion of the run's event does not pass the pipeline, but depends on the run's calls.
        return
            run.Commits.Queues.ExportPauses.Find(run.Call.Address.App, run.Call.Context)
                is { } pause
            ? AfterAsync(pause, new(named, false))
            : new(new FunctionOutcome(named, false));

        static async ValueTask<FunctionOutcome> AfterAsync(Task pause, FunctionOutcome outcome)
        {
            await pause;
            return outcome;
        }
    }

    public async ValueTask<FunctionOutcome> CommitAtomicAsync(
        Transaction transaction,
        InvocationResult result
    )
    {
        Failpoints.Hit(Failpoint.AtomicRan);
        var removedIn = default(PartitionId?);
        try
        {
            if (shared is null && await WaitForCommitRightAsync() is { } tooLate)
            {
                return new FunctionOutcome(tooLate, false);
            }

            run.ThrowIfLockLost();
            if (run.Call.Replay?.Preview is { } preview)
            {
                preview.Record(transaction.Writes.Complete(), transaction.Writes.Messages);
                return new FunctionOutcome(result, false);
            }

            if (
                run.Call.Idempotency is not null
                && run.Commits.Jobs.ValidateStored(run.Call.Address, result) is { } tooLarge
            )
            {
                return Failed(tooLarge.Status, tooLarge.Error!);
            }

            while (true)
            {
                var commit = await transaction.CompleteAsync(hasSql: shared is not null);
                run.Traffic.RecordWrite(commit);
                var reads = commit.ConditionCount;
                run.AppendClaims(commit);
                var claims = commit.ConditionCount;
                run.Call.Idempotency?.AddTo(
                    commit,
                    result,
                    run.Commits.Limits,
                    run.Behaviors.KeepLargeResults
                );
                var own = commit.ConditionCount;
                Append(commit, result);
                commit.GuestThreads = run.Waiter.CurrentPool;
                commit.IsAwaited = !run.Function.App.Loaded.Traits.RunsSynchronously;
                commit.Transaction = shared;
                commit.MovableFunction = shared is not null && CanMove ? run.Function : null;
                var committed = await run.Commits.CommitAsync(
                    run.Function.Address.App,
                    run.Call.Home,
                    commit,
                    run.Origin() with
                    {
                        Messages = transaction.Writes.Messages,
                        NamedKeys = transaction.Writes.NamedKeys,
                        KeyBaggage = transaction.Writes.KeyBaggage,
                    },
                    CancellationToken.None
                );
                Failpoints.Hit(Failpoint.AtomicCommitted);
                removedIn = committed.IsCommitted ? run.Call.Home : default(PartitionId?);
                if (shared is not null || !transaction.TryBackdate(committed, reads))
                {
                    return OutcomeOf(committed, reads, claims, own, result);
                }
            }
        }
        catch (StorageException failure)
        {
            return Failed(CommitFailures.StatusOf(failure), failure.Message);
        }
        catch (InvocationRefusedException refused)
        {
            return Failed(refused.Status, refused.Message);
        }
        finally
        {
            // Release the locks only after the commit, so that the next holder sees the committed
            // data.
            run.ReleaseLocks(removedIn);
        }
    }

    /// <summary>
    /// Waits while another invocation has the exclusive right to commit in the partition. Returns
    /// null on success, or a failed result if the wait was cancelled or timed out.
    /// </summary>
    public async ValueTask<InvocationResult?> WaitForCommitRightAsync()
    {
        if (!MustWaitForCommitRight)
        {
            return null;
        }

        using var bound = run.Attempt.BoundWait(run.Time);
        try
        {
            var began = run.Time.GetTimestamp();
            await run.Contention.CommitRights.WaitUntilFreeAsync(run.Call.Home, bound.Token);
            run.IdleTime += run.Time.GetElapsedTime(began);
            return null;
        }
        catch (OperationCanceledException)
        {
            return run.Attempt.Cancellation.IsCancellationRequested
                ? InvocationResult.Fail(
                    InvocationStatus.Cancelled,
                    $"The caller of '{run.Call.Address}' disconnected before the function could commit."
                )
                : InvocationResult.Fail(
                    InvocationStatus.TimedOut,
                    $"'{run.Call.Address}' could not commit before its deadline: another call had the "
                        + $"exclusive right to commit in {run.Call.Home}."
                );
        }
    }

    public FunctionOutcome Rejected(TransactionFailure failure)
    {
        run.ReleaseLocks();
        return failure.Status == InvocationStatus.Conflict
            ? Conflicted(failure.Reason) with
            {
                IsStatementError = failure.IsStatementError,
            }
            : Failed(failure.Status, failure.Reason);
    }

    private static bool MayRunAgain(InvocationStatus status) =>
        status
            is not (
                InvocationStatus.TimedOut
                or InvocationStatus.Cancelled
                or InvocationStatus.Throttled
            );

    /// <summary>
    /// Returns the outcome of a duplicate run: another run has already completed the event. The
    /// duplicate's writes are not committed. A run for a single event counts as completed. A run for
    /// a batch fails, because some of its events may still be unprocessed. Those events are retried
    /// one by one.
    /// </summary>
    private FunctionOutcome AlreadyCompleted() =>
        run.Call.Batch is null || run.Attempt.Claim is not null
            ? new FunctionOutcome(InvocationResult.Completed(), CompletionCommitted: true)
            {
                IsDuplicate = true,
            }
            : Failed(
                InvocationStatus.Failed,
                "Another run has already processed an event in this batch."
            );

    /// <summary>
    /// Adds the platform's own changes to the commit: the job status, the deletion of recorded calls,
    /// the stored response and the lock releases.
    /// </summary>
    private void Append(Commit commit, in InvocationResult result)
    {
        if (run.EndedJob is { } job)
        {
            run.Job.AppendResult(commit, job, result);
        }

        if (run.Attempt.Lane is not null || run.Attempt.Claim is not null)
        {
            run.Calls?.AppendRemovals(commit);
        }

        if (run.Attempt.ResultSlot is { } response && response.Partition == run.Call.Home)
        {
            response.AppendTo(commit, result);
        }

        run.Locks?.AppendReleases(commit, run.Call.Home);
    }

    /// <summary>
    /// Converts the commit result to an outcome. The index of a failed condition identifies the
    /// cause, because conditions are added in this order: reads, events, idempotency key, locks.
    /// </summary>
    private FunctionOutcome OutcomeOf(
        in CommitResult committed,
        int reads,
        int claims,
        int own,
        InvocationResult result
    )
    {
        switch (committed.Status)
        {
            case CommitStatus.Committed:
                if (run.Attempt.ResultSlot is { } response && response.Partition == run.Call.Home)
                {
                    response.IsRecorded = true;
                }

                run.Transaction?.Committed?.Invoke();
                return new FunctionOutcome(result, true);
            case CommitStatus.ConditionFailed when committed.FailedCondition < reads:
                run.Transaction!.RecordConflict(reads - committed.FailedCondition);
                return Conflicted();
            case CommitStatus.ConditionFailed when committed.FailedCondition < claims:
                return AlreadyCompleted();
            case CommitStatus.ConditionFailed when committed.FailedCondition >= own:
                var lost = run.LockLost();
                return Failed(lost.Status, lost.Message);
            case CommitStatus.Rejected
                when committed.Rejection == CommitRejection.TransactionFailed
                    && shared?.Failure is { } failure:
                return Rejected(failure);
            case CommitStatus.Rejected when committed.Code == FailureCode.Contended:
                return Conflicted(committed.Reason!);
            case CommitStatus.Rejected when committed.Code == FailureCode.Repartitioned:
                return new FunctionOutcome(run.Repartitioned(), false);
            case CommitStatus.Rejected
                when committed.Rejection == CommitRejection.Unavailable
                    && shared is not null
                    && run.Calls is null:
                var moved = CommitFailures.ToResult(committed, run.Call.Address);
                return new FunctionOutcome(moved with { HasMoved = true }, false);
            default:
                return new FunctionOutcome(
                    CommitFailures.ToResult(committed, run.Call.Address),
                    false
                );
        }
    }

    private FunctionOutcome Conflicted() =>
        run.Call.LongConflicts < TransactionLimits.ConflictsMax
            ? Conflicted(run.Transaction!.ConflictReason)
            : Failed(
                InvocationStatus.Conflict,
                $"Other commits changed the data of '{run.Call.Address}' during {run.Call.LongConflicts} "
                    + "long runs. Divide the work into shorter runs, or use 'isolation: snapshot' if the "
                    + "function may act on older data."
            );

    private FunctionOutcome Conflicted(string reason) =>
        new(
            InvocationResult.Fail(InvocationStatus.Conflict, reason).WithFunction(run.Call.Address),
            false,
            IsConflict: true,
            Calls: run.Calls
        );

    private FunctionOutcome Failed(InvocationStatus status, string message) =>
        new(InvocationResult.Fail(status, message).WithFunction(run.Call.Address), false);
}
