using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>Ends an invocation. Commits its buffered writes and then releases its locks.</summary>
/// <param name="run">The run that has ended.</param>
/// <param name="coordinator">Null if the run has no effects outside the store.</param>
internal readonly struct FinalCommit(InvocationRun run, ICommitCoordinator? coordinator = null)
{
    public bool MustWaitForCommitRight =>
        !run.Contention.CommitRights.IsEmpty
        && run.Attempt.Rerun?.CommitRight is not { IsHeld: true };

    private CommitParticipants Participants => new(run);

    public bool HasToCommit()
    {
        if (run.Transaction is { HasWrites: true })
        {
            return true;
        }

        foreach (var participant in Participants)
        {
            if (participant.NeedsCommit)
            {
                return true;
            }
        }

        return false;
    }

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
        var pause = run.Commits.Queues.ExportPauses.Find(run.Call.Address.App, run.Call.Context);
        var ended = new FunctionOutcome(named, false);
        return pause is null ? new(ended) : AfterAsync(pause, ended);

        static async ValueTask<FunctionOutcome> AfterAsync(Task pause, FunctionOutcome outcome)
        {
            await pause;
            return outcome;
        }
    }

    /// <summary>Like <see cref="FinishAsync"/>, for a run without a coordinator or key holds.</summary>
    public ValueTask<FunctionOutcome> FinishAloneAsync(InvocationResult result)
    {
        if (run.Attempt.Lane is not { } lane || run.Call.HasMiddleware)
        {
            return FinishAsync(result);
        }

        var isOver = false;
        EndingDrain.Begin(lane.Queue);
        try
        {
            var finishing = FinishAsync(result);
            isOver =
                finishing is { IsCompletedSuccessfully: true, Result.CompletionCommitted: true };
            return finishing;
        }
        finally
        {
            if (EndingDrain.End() && !isOver)
            {
                lane.Queue.Reconsider(lane);
            }
        }
    }

    /// <summary>Returns a conflict if keys have changed since the run read them. Otherwise null.</summary>
    /// <remarks>
    /// Call this for a run that has used data outside its snapshot, if no commit checks its reads. The run
    /// can have failed, or computed its result, from the data of two moments.
    /// </remarks>
    public async ValueTask<FunctionOutcome?> FindConflictAsync(InvocationResult result)
    {
        if (
            !MayRunAgain(result.Status)
            || run.Transaction is not { } transaction
            || !await transaction.FindConflictAsync()
        )
        {
            return null;
        }

        run.ReleaseLocks();
        return Conflicted() with { IsStatementError = !result.IsCompleted };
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
            if (coordinator is null && await WaitForCommitRightAsync() is { } tooLate)
            {
                return new FunctionOutcome(tooLate, false);
            }

            run.ThrowIfLockLost();
            if (run.Call.Replay?.Preview is { } preview)
            {
                preview.Record(
                    transaction.Writes.Complete(run.Attempt),
                    transaction.Writes.Messages
                );
                return new FunctionOutcome(result, false);
            }

            foreach (var participant in Participants)
            {
                participant.Prepare(result);
            }

            while (true)
            {
                var commit = await transaction.CompleteAsync(
                    hasExternalEffects: coordinator is not null
                );
                run.Traffic.RecordWrite(commit);
                var reads = commit.ConditionCount;
                run.AppendClaims(commit);
                var claims = commit.ConditionCount;
                var owners = Append(commit, result);
                commit.GuestThreads = run.Waiter.CurrentPool;
                commit.IsAwaited = !run.Function.App.Traits.RunsSynchronously;
                coordinator?.Bind(commit);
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
                if (coordinator is not null || !transaction.TryBackdate(committed, reads))
                {
                    return OutcomeOf(committed, reads, claims, owners, result);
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
            await run.Contention.CommitRights.WaitUntilFreeAsync(run.Call, bound.Token);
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

    /// <summary>Returns the participant of each condition that it adds. Null if there is none.</summary>
    private List<ICommitParticipant>? Append(Commit commit, in InvocationResult result)
    {
        List<ICommitParticipant>? owners = null;
        foreach (var participant in Participants)
        {
            var condition = commit.ConditionCount;
            participant.Append(commit, run.Call.Home, result);
            for (; condition < commit.ConditionCount; condition++)
            {
                owners ??= [];
                owners.Add(participant);
            }
        }

        return owners;
    }

    // The conditions are those of the reads, the events and the participants. The pipeline adds the locks.
    private FunctionOutcome OutcomeOf(
        in CommitResult committed,
        int reads,
        int claims,
        List<ICommitParticipant>? owners,
        in InvocationResult result
    )
    {
        switch (committed.Status)
        {
            case CommitStatus.Committed:
                foreach (var participant in Participants)
                {
                    participant.Committed(run.Call.Home);
                }

                return new FunctionOutcome(result, true);
            case CommitStatus.ConditionFailed when committed.FailedCondition < reads:
                run.Transaction!.RecordConflict(reads - committed.FailedCondition);
                return Conflicted();
            case CommitStatus.ConditionFailed when committed.FailedCondition < claims:
                return AlreadyCompleted();
            case CommitStatus.ConditionFailed:
                var owner = owners?.ElementAtOrDefault(committed.FailedCondition - claims);
                return owner?.Explain(committed) is { } explained
                    ? new FunctionOutcome(explained, false)
                    : Failed(InvocationStatus.LockLost, run.LockLost().Message);
            case CommitStatus.Rejected when committed.Code == FailureCode.Contended:
                return Conflicted(committed.Reason!);
            case CommitStatus.Rejected when committed.Code == FailureCode.Repartitioned:
                return new FunctionOutcome(run.Repartitioned(), false);
            case CommitStatus.Rejected when coordinator?.Explain(committed) is { } outcome:
                return outcome;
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

    public FunctionOutcome Conflicted(string reason) =>
        new(
            InvocationResult.Fail(InvocationStatus.Conflict, reason).WithFunction(run.Call.Address),
            false,
            IsConflict: true,
            Calls: run.Calls
        );

    public FunctionOutcome Failed(InvocationStatus status, string message) =>
        new(InvocationResult.Fail(status, message).WithFunction(run.Call.Address), false);
}
