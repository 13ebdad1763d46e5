using System.Diagnostics.CodeAnalysis;

namespace Waverless.Workflows;

/// <summary>Ends the branches that have lost a race, or that are left when the code fails.</summary>
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "The token source has no timer, and is linked to no other token."
)]
internal sealed class LostBranches(InferredRun run)
{
    private readonly CancellationTokenSource _all = new();
    private readonly Queue<(OpenStep Step, HistoryItem Result)> _withheld = new();
    private TaskCompletionSource? _closed;
    private TaskCompletionSource? _compensable;

    /// <summary>Whether the code has failed, or has ended after a cancellation.</summary>
    public bool HaveAllLost => _all.IsCancellationRequested;

    /// <summary>Whether the code has succeeded, and only lost branches keep the run from ending.</summary>
    public bool DelaySuccess => _closed is not null && !HaveAllLost;

    /// <summary>Starts the workflow's code as the outermost branch.</summary>
    public Task<T> Start<T>(Func<Task<T>> code) =>
        run.Cancellation.IsStrict ? run.Branches.Start(code, _all.Token) : code();

    /// <summary>Stops a new step when its branch loses.</summary>
    public void Watch(OpenStep step, Branch? branch)
    {
        // A race inside of a loser's clean-up still stops its own losers.
        if (branch?.FindNextLoss() is { CanBeCanceled: true } token)
        {
            step.Registration = token.UnsafeRegister(_ => Drop(step), null);
        }
    }

    public void Throw(OpenStep step)
    {
        var token = step.Registration.Token;
        step.Origin?.Branch?.Lost?.HasThrown = true;
        run.Open.Close(step);
        TurnScheduler.Continue(() => step.Cancel(token));
    }

    /// <summary>Returns whether an input is a late result, which could overwrite the winner's.</summary>
    public bool Withholds(HistoryItem input) =>
        input.Kind == HistoryKind.Completed
        && run.Open.Find(input.Step) is { IsDropped: true, IsCleanup: false } step
        && !HaveAllLost
        && !(step.IsNeeded ?? run.Cleanup.IsCleanup(step.Origin!))
        && !HaveCleanup(input);

    public void Withhold(OpenStep step, HistoryItem result)
    {
        run.Open.Close(step);
        _withheld.Enqueue((step, result));
    }

    /// <summary>Returns whether the exception would make a lost branch begin a step.</summary>
    /// <param name="result">The result of one of their steps. Null if there is none.</param>
    public bool HaveCleanup(HistoryItem? result) =>
        run.Open.All.Any(step => step.IsDropped && run.Cleanup.Places.HasFinally(step.Origin!))
        || Try(succeeds: false, result).Requests > 0
        || Try(succeeds: true, result).Thrown > 0;

    /// <summary>Waits for the steps of <c>Compensable</c> in a failed run that stops no branch.</summary>
    public Task FinishCompensableAsync() =>
        !run.Cancellation.IsStrict && run.Open.All.Any(step => step.IsCompensable)
            ? (_compensable = new()).Task
            : Task.CompletedTask;

    /// <summary>Called when the code has ended. Completes when the lost branches have cleaned up.</summary>
    public Task CloseAsync(bool hasFailed)
    {
        var endsAll = hasFailed || run.Cancellation.IsRequested;
        if (!run.Cancellation.IsStrict || (!endsAll && run.Branches.Tasks.Count == 1))
        {
            return Task.CompletedTask;
        }

        if (endsAll)
        {
            _all.Cancel();
        }

        if (hasFailed)
        {
            Release();
        }

        return (_closed = new()).Task;
    }

    /// <summary>Returns whether a cancellation comes too late, because the code has ended.</summary>
    public bool IgnoresCancellation(bool abandonsCalls)
    {
        if (_closed is null)
        {
            return false;
        }

        // The calls that a failure has left to run are no longer needed.
        run.Open.Stopping.AddRange([
            .. run
                .Open.All.Where(step => run.Cancellation.IsPending && step.IsStopping)
                .Except(run.Open.Stopping),
        ]);
        run.Cancellation.End(isAbandoned: false);
        run.Open.All.Where(_ => abandonsCalls).ToList().ForEach(run.Open.Close);
        return true;
    }

    /// <summary>Called when all branches wait.</summary>
    public void Settle()
    {
        if (_compensable is { } finished && !run.Open.All.Any(step => step.IsCompensable))
        {
            _compensable = null;
            run.Scheduler.Run(finished.SetResult);
        }

        // The remaining code can only be waiting for a lost branch.
        if (
            _withheld.Count > 0
            && _closed is null
            && run is { Open.IsEmpty: true, HasEnded: false }
        )
        {
            run.Scheduler.Run(Release);
        }

        if (
            _closed is { } closed
            && run.Trial is null
            && !run.Open.All.Any(step => step.IsStopping || (step.IsCleanup && !IsLeftOver(step)))
        )
        {
            _closed = null;
            run.Scheduler.Run(closed.SetResult);
        }
    }

    /// <summary>Returns whether a step is a wait that has outlasted its lost branch.</summary>
    private bool IsLeftOver(OpenStep step) =>
        step is { IsWait: true, Origin.Branch.Lost: { IsInRace: true } lost }
        && run.Branches.Tasks[lost.Number] is { IsCompleted: true };

    /// <summary>Returns whether a step is clean-up that was under way when its race was decided.</summary>
    private bool IsSpared(OpenStep step)
    {
        if (
            run.Notes.NewInput is not null
            && (
                run.Cleanup.Places.IsCleanup(step.Origin!)
                ?? step is { IsCleanup: true, IsWait: false }
            )
        )
        {
            run.Notes.AddSpared(step.Number);
        }

        return run.History[run.Cleanup.Input].Spared.Contains(step.Number);
    }

    private void Release()
    {
        while (_withheld.TryDequeue(out var late))
        {
            TurnScheduler.Continue(() => late.Step.End(late.Result));
        }
    }

    private void Drop(OpenStep step)
    {
        var (isCall, isCancelled) = (
            step.Item.Kind == HistoryKind.Call,
            run.Cancellation.IsRequested
        );
        var isEnd = HaveAllLost && run.Compensations.Cause is null;
        var isOrphan = isEnd && !isCancelled && step.Item.Child is not null;
        if (!run.IsCurrent)
        {
            run.BlockedReason ??= OpenStep.ForeignTokenText;
        }
        else if (run.Open.Contains(step.Number) && (!isOrphan || step.IsCompensable))
        {
            if (step.Origin?.Branch is { Lost.IsInRace: true } branch)
            {
                step.IsCleanup = IsSpared(step);
                if (step.IsCleanup)
                {
                    Watch(step, branch);
                    return;
                }
            }

            step.IsDropped = step.IsInterruptible = true;
            if (step.IsWait || !run.Cancellation.IsStrict)
            {
                Throw(step);
            }
            else if (isOrphan)
            {
                run.Compensations.MarkUndone(step.Number);
                run.Open.Stop(step);
            }
            else if (isEnd && (isCall || isCancelled))
            {
                // A call that the code never awaits must not be lost, and neither must clean-up.
                step.IsStopping = true;
            }
            else
            {
                run.Open.Stop(step);
            }
        }
    }

    /// <summary>Ends the steps of all lost branches in a trial.</summary>
    private CleanupSteps Try(bool succeeds, HistoryItem? result)
    {
        var trial = new TrialRun(run, run.History.Count, TrialRun.AllRequests).Run;
        trial.Cleanup.OnInput();
        trial.Advance(() =>
            trial.Scheduler.Run(() =>
            {
                foreach (var step in trial.Open.All.Where(step => step.IsDropped).ToList())
                {
                    if (succeeds)
                    {
                        TurnScheduler.Continue(() =>
                            step.End(step.Number == result?.Step ? result : TrialRun.Default)
                        );
                    }
                    else
                    {
                        trial.Losers.Throw(step);
                    }
                }
            })
        );
        return trial.Cleanup;
    }
}
