using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost
{
    /// <summary>
    /// Ends the invocation. Commits its buffered writes and then releases its locks.
    /// </summary>
    public ValueTask<FunctionOutcome> FinishAsync(InvocationResult result)
    {
        if (result.Error is not null)
        {
            result = WithoutSecrets(result);
        }

        if (Call.Window is { HasFailed: true } window)
        {
            window.MaskFailures(WithoutSecrets);
        }

        if (
            Function.Manifest.ContentType is { } type
            && result is { ContentType: null, Body.IsEmpty: false }
        )
        {
            result = result with { ContentType = type };
        }

        return _shared is { } shared
            ? FinishSharedAsync(shared, result)
            : FinishUnsharedAsync(result);
    }

    private ValueTask<FunctionOutcome> FinishUnsharedAsync(InvocationResult result)
    {
        if (_transaction is { IsConflicted: true } && MayRunAgain(result.Status))
        {
            _locks.ReleaseAll();
            return new ValueTask<FunctionOutcome>(Conflicted());
        }

        if (_isAtomic && result.IsCompleted && HasToCommit())
        {
            return CommitAtomicAsync(EnsureTransaction(Function), result);
        }

        _locks.ReleaseAll();
        var named = result.IsCompleted ? result : result.WithFunction(Call.Address);
        return new ValueTask<FunctionOutcome>(new FunctionOutcome(named, false));
    }

    /// <summary>
    /// Reports the end of the invocation to metrics, traces and the history. Call
    /// <see cref="Close"/> afterwards.
    /// </summary>
    public void NotifyEnded(in FunctionOutcome outcome)
    {
        var now = runner.Time.GetTimestamp();
        var ticks = now - Call.StartTimestamp;
        var end = new InvocationEnd(in outcome)
        {
            Function = Function,
            Call = Call,
            At = now,
            Ticks = ticks,
            Micros = runner.MicrosOf(ticks),
            IsCold = _isCold,
            HasWaited = _hasWaited,
            Activity = _activity,
            Traffic = _traffic,
            Trace = _trace,
            Lines = _lines,
            Buffered = _buffered,
        };
        runner.Listeners.Ended(end);
    }

    private static bool MayRunAgain(InvocationStatus status) =>
        status is not (InvocationStatus.TimedOut or InvocationStatus.Cancelled);

    private bool HasToCommit() =>
        _transaction is { HasWrites: true }
        || _calls is { HasStored: true }
        || Call.Idempotency is not null
        || EndedJob is not null;

    private async ValueTask<FunctionOutcome> CommitAtomicAsync(
        Transaction transaction,
        InvocationResult result
    )
    {
        Failpoints.Hit(Failpoint.AtomicRan);
        var removedIn = default(PartitionId?);
        try
        {
            if (_shared is null && await WaitForTurnsAsync() is { } tooLate)
            {
                return new FunctionOutcome(tooLate, false);
            }

            ThrowIfLockLost();
            if (Call.Replay?.Preview is { } preview)
            {
                preview.Record(transaction.Writes.Complete(), transaction.Writes.Messages);
                return new FunctionOutcome(result, false);
            }

            var commit = await transaction.CompleteAsync(CancellationToken.None);
            _traffic.RecordWrite(commit);
            var reads = commit.ConditionCount;
            AppendClaims(commit);
            var claims = commit.ConditionCount;
            Call.Idempotency?.AddTo(commit, result, runner.Commits.Limits);
            var own = commit.ConditionCount;
            Append(commit, result);
            commit.GuestThreads = runner.Waiter.CurrentPool;
            commit.Transaction = _shared;
            var committed = await runner.Commits.CommitAsync(
                Function.Address.App,
                Call.Home,
                commit,
                Origin(Function) with
                {
                    Messages = transaction.Writes.Messages,
                },
                CancellationToken.None
            );
            Failpoints.Hit(Failpoint.AtomicCommitted);
            removedIn = committed.IsCommitted ? Call.Home : default(PartitionId?);
            return OutcomeOf(committed, reads, claims, own, result);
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
            _locks.ReleaseAll(removedIn);
        }
    }

    /// <summary>
    /// Adds conditions that fail the commit if another run has already completed the events.
    /// </summary>
    private void AppendClaims(Commit commit)
    {
        if (_call is not { Lane: { } lane, Pending: { } pending })
        {
            _call.Claim?.AppendTo(commit);
            return;
        }

        foreach (var item in Call.Window?.Pending ?? [pending])
        {
            if (item.MayHaveDuplicate)
            {
                commit.RequireEvent(lane.Utf8Function, item.State, item.Position);
            }
        }
    }

    /// <summary>
    /// Returns the outcome of a duplicate run: another run has already completed the event. The
    /// duplicate's writes are not committed. A run for a single event counts as completed. A run for
    /// a batch fails, because some of its events may still be unprocessed. Those events are retried
    /// one by one.
    /// </summary>
    private FunctionOutcome AlreadyCompleted() =>
        Call.Window is null || _call.Claim is not null
            ? new FunctionOutcome(InvocationResult.Completed(), CompletionCommitted: true)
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
        AppendJob(commit, result);
        if (_call.Lane is not null || _call.Claim is not null)
        {
            _calls?.AppendRemovals(commit);
        }

        if (_call.ResultSlot is { } answer && answer.Partition == Call.Home)
        {
            answer.AppendTo(commit, result);
        }

        _locks.AppendReleases(commit, Call.Home);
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
                if (_call.ResultSlot is { } answer && answer.Partition == Call.Home)
                {
                    answer.IsRecorded = true;
                }

                _transaction?.Committed?.Invoke();
                return new FunctionOutcome(result, true);
            case CommitStatus.ConditionFailed when committed.FailedCondition < reads:
                return Conflicted();
            case CommitStatus.ConditionFailed when committed.FailedCondition < claims:
                return AlreadyCompleted();
            case CommitStatus.ConditionFailed when committed.FailedCondition >= own:
                var lost = LockLost();
                return Failed(lost.Status, lost.Message);
            case CommitStatus.Rejected
                when committed.Rejection == CommitRejection.TransactionFailed
                    && _shared?.Failure is { } failure:
                return Rejected(failure);
            case CommitStatus.Rejected
                when committed.Rejection == CommitRejection.Unavailable
                    && _shared is not null
                    && _calls is null:
                var moved = CommitFailures.ToResult(committed, Call.Address);
                return new FunctionOutcome(moved with { HasMoved = true }, false);
            default:
                return new FunctionOutcome(CommitFailures.ToResult(committed, Call.Address), false);
        }
    }

    private bool MustWaitForTurn =>
        !runner.Turns.IsEmpty && _call.Rerun?.Turn is not { IsHeld: true };

    /// <summary>
    /// Waits while another invocation has the exclusive right to commit in the partition. Returns
    /// null on success, or a failed result if the wait was cancelled or timed out.
    /// </summary>
    private async ValueTask<InvocationResult?> WaitForTurnsAsync()
    {
        if (!MustWaitForTurn)
        {
            return null;
        }

        using var bound = WaitCancellation.Of(_call, runner.Time);
        try
        {
            await runner.Turns.WaitUntilFreeAsync(Call.Home, bound.Token);
            return null;
        }
        catch (OperationCanceledException)
        {
            return _call.Cancellation.IsCancellationRequested
                ? InvocationResult.Fail(
                    InvocationStatus.Cancelled,
                    $"The caller of '{Call.Address}' disconnected before the function could commit."
                )
                : InvocationResult.Fail(
                    InvocationStatus.TimedOut,
                    $"'{Call.Address}' could not commit before its deadline: another call had the "
                        + $"exclusive right to commit in {Call.Home}."
                );
        }
    }

    private FunctionOutcome Conflicted() =>
        Conflicted($"Another commit changed data that '{Call.Address}' had read.");

    private FunctionOutcome Conflicted(string why) =>
        new(
            InvocationResult.Fail(InvocationStatus.Conflict, why).WithFunction(Call.Address),
            false,
            IsConflict: true,
            Calls: _calls
        );

    private FunctionOutcome Failed(InvocationStatus status, string message) =>
        new(InvocationResult.Fail(status, message).WithFunction(Call.Address), false);
}
