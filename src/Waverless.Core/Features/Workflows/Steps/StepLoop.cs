using System.Globalization;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>
/// Runs the steps of a turn, and meanwhile receives the messages that wait behind the turn's message.
/// Otherwise, a workflow would notice neither an event nor a timer until all its steps had ended.
/// </summary>
internal sealed class StepLoop(
    TurnContext turn,
    WorkflowJournal journal,
    WorkflowTimers timers,
    WorkflowRun run,
    TurnProgress progress,
    TurnMemory memory
)
{
    /// <summary>Room in the history below which each message needs its own turn.</summary>
    private const int ReserveBytes = WorkflowLimits.StoredBytesMax - WorkflowLimits.HistoryBytesMax;

    private bool _hasWaitingCancellation;
    private bool _hasWaitingRestart;
    private bool _hasLateCancellation;
    private bool _hasStartedSteps;

    private RunningSteps Running => progress.Running;

    private bool IsHistoryFull => HistoryBytes >= journal.StoredBytesMax - ReserveBytes;

    private long HistoryBytes => Math.Max(run.Cursor.Bytes, journal.Records.Bytes);

    /// <summary>Whether other steps run, and no held input is stored where a result would wait.</summary>
    private bool CanRepeatAlone => Running.Count > 0 && run.HeldFrom is null;

    /// <summary>Whether the code may end the process, and so lose the result that it receives.</summary>
    private bool CanCrash => progress.IsSuspect && run.HeldFrom is null;

    /// <summary>
    /// Whether further steps must begin in another invocation, because this invocation has used half of its
    /// timeout, the workflow is paused or must wait for memory, or the node is stopping.
    /// </summary>
    private bool ShouldYield =>
        turn.StoppingToken.IsCancellationRequested
        || turn.IsPaused
        || turn.Host.Time.GetElapsedTime(turn.Call.StartTimestamp)
            > turn.Call.Function.Limits.Timeout / 2
        || (_hasStartedSteps && !memory.TryGrow(HistoryBytes));

    /// <summary>
    /// Runs steps until none is left. Returns false if the workflow must continue in another invocation.
    /// </summary>
    public async ValueTask<bool> RunAsync(StepRunner runner)
    {
        var (isInterrupted, stopper) = (false, new StepStopper(turn, journal, run, progress));
        try
        {
            while (true)
            {
                var hadEnded = run.HasEnded;
                await TakeMessagesAsync();
                await stopper.StopAsync();
                StopSteps(hadEnded);
                if (run.Open.HasHeldSteps)
                {
                    runner.Limits.ResumeSteps();
                }

                var isReady = !progress.IsEnding && run.Open.HasReadySteps;
                var mayStart = isReady && !ShouldYield && !Running.HoldsConnection;
                if (!mayStart && Running.Count == 0)
                {
                    return !isReady && !isInterrupted;
                }

                while (!progress.IsEnding && (journal.MustSave || journal.HasUnsavedPause))
                {
                    progress.Save();
                    await progress.CheckpointAsync();
                }

                if (mayStart)
                {
                    if (Running.Count == 0 && !await memory.WaitForCommitsAsync())
                    {
                        return false;
                    }

                    runner.StartSteps();
                    progress.OnStepsStarted();
                    _hasStartedSteps = true;
                }

                if (Running.Count == 0)
                {
                    // All steps wait for their limits.
                    continue;
                }

                await stopper.WaitAsync();
                while (Running.TakeEnd() is { } end)
                {
                    Failpoints.Hit(Failpoint.StepRan);
                    isInterrupted |= !await RecordAsync(end);
                }
            }
        }
        finally
        {
            if (turn.Host.Source is var (lane, running))
            {
                lane.Unwatch(running);
            }

            await KeepResultsAsync();
        }
    }

    /// <summary>Stops the running steps that the workflow no longer needs.</summary>
    /// <param name="hadEnded">Whether the code had ended before the latest messages arrived.</param>
    private void StopSteps(bool hadEnded)
    {
        var isOver = run.HasEnded || progress.Termination is not null;
        if (isOver && !hadEnded && Running.Count > 0)
        {
            Running.CancelAll(abandons: true);
        }
        else if ((progress.IsEnding && run.HeldFrom is null) || run.InterruptsAllSteps)
        {
            Running.CancelAll(abandons: isOver);
        }
    }

    /// <summary>
    /// Waits for the steps that are running after a commit has failed. The next attempt uses their results,
    /// and does not overlap with them.
    /// </summary>
    private async ValueTask KeepResultsAsync()
    {
        while (Running.Count > 0)
        {
            await Running.WaitAsync(orForMessage: false);
            var end = Running.TakeEnd();
            await (end?.DiscardAsync(InvocationStatus.Unavailable) ?? default);
            if (end is { Writes: null, Outcome.Kind: HistoryKind.Completed })
            {
                progress.Keep(end.Outcome);
            }
        }
    }

    /// <summary>
    /// Passes the outcome of a step to the workflow's code. Returns false if the step must run again,
    /// because the node cancelled it.
    /// </summary>
    private async ValueTask<bool> RecordAsync(StepEnd end)
    {
        if (end.Outcome.Kind != HistoryKind.Completed && turn.StoppingToken.IsCancellationRequested)
        {
            await end.DiscardAsync(InvocationStatus.Cancelled);
            return false;
        }

        if (end.Writes?.Store is { IsConflicted: true })
        {
            await end.DiscardAsync(InvocationStatus.Conflict);
            return await RetryConflictedAsync(end.Outcome.Step, canContinue: CanRepeatAlone);
        }

        var outcome = end.Outcome;
        if (end.Thrown is { } thrown && WantsStackTrace(outcome))
        {
            outcome = outcome with { Type = journal.ToStored(StackTraces.Of(thrown)) };
        }

        outcome = TurnInputs.LimitOutcome(
            outcome,
            journal.StoredBytesMax - run.Cursor.Bytes,
            turn.NowMs
        );

        // The corrected code of a held run may not stop the step, so the step keeps its retries.
        var isStopped = run.StopsSingleSteps
            ? run.HeldFrom is null && run.Open.Find(outcome.Step)?.IsNeeded == false
            : run.StopsAllSteps;
        if (outcome.Kind == HistoryKind.Retrying && isStopped)
        {
            outcome = outcome with { Kind = HistoryKind.Failed, DueMs = 0 };
        }

        if (
            outcome.Kind != HistoryKind.Completed
            && !isStopped
            && !(outcome.IsDeferral && end.Thrown is null)
        )
        {
            turn.Host.Reports.CountStepFailure(turn.Address);
        }

        // A repeated error has no stack trace, and is not logged again.
        if (outcome is { Kind: HistoryKind.Retrying, StackTrace: { } trace })
        {
            turn.Host.Reports.LogRetry(turn.Address, turn.LocalId, end.Name, trace);
        }

        var isParallel = end.Writes?.Store is not null && CanRepeatAlone;
        var status =
            outcome.Kind == HistoryKind.Completed
                ? InvocationStatus.Completed
                : InvocationStatus.TooLarge;
        try
        {
            await (
                end.Writes is { } writes
                    ? CommitWithStepAsync(outcome, writes, isParallel)
                    : AcceptAsync(outcome)
            );
            await (end is { Writes: null, Middleware: not null } ? CommitHistoryAsync() : default);
            MisfitSteps.Hold(run, end, outcome);
            return true;
        }
        catch (InvocationRefusedException) when (end.Writes?.Store is { IsConflicted: true })
        {
            status = InvocationStatus.Conflict;
            return await RetryConflictedAsync(outcome.Step, isParallel);
        }
        catch (InvocationRefusedException)
            when (end.Writes?.ChangedRows is { IsQueued: true, Failure: not null } queued)
        {
            new UnsentStep(outcome, queued).KeepFor(turn.Identity);
            return await RetryConflictedAsync(outcome.Step, isParallel);
        }
        catch (Exception failure) when (end.Middleware is { } middleware)
        {
            status = middleware.StatusOf(failure);
            throw;
        }
        finally
        {
            await (
                end.Middleware?.ReportAsync(new(status, status == InvocationStatus.Completed))
                ?? default
            );
        }
    }

    /// <summary>Repeats only the step while other steps run, and otherwise the whole turn.</summary>
    private async ValueTask<bool> RetryConflictedAsync(long step, bool canContinue)
    {
        if (!canContinue)
        {
            throw turn.Host.MarkConflicted();
        }

        journal.Records.RemoveWaiting();
        journal.Records.WriteTo(turn.Outbox.Batch.Commit);
        journal.MustSave = true;
        var open = run.Open.Find(step)!;
        run.Open.Retry(open);
        var contention = ((InvocationHost)turn.Function.Host).Run.Contention;
        await contention.PrepareStepAsync(open.Rerun, turn.Call.Address);
        return true;
    }

    private async ValueTask CommitHistoryAsync()
    {
        while (journal.HasUnsaved)
        {
            progress.Save();
            await progress.CheckpointAsync();
        }
    }

    private ValueTask AcceptAsync(HistoryItem outcome) =>
        CanCrash && outcome.Kind == HistoryKind.Completed
            ? CommitAndAcceptAsync(outcome)
            : progress.AcceptAsync(outcome, null);

    private async ValueTask CommitAndAcceptAsync(HistoryItem result)
    {
        progress.Keep(result);
        await CommitAheadAsync(result, scope: null);
        await progress.AcceptAsync(result, null);
    }

    /// <summary>Commits a result before the code receives it.</summary>
    private async ValueTask CommitAheadAsync(HistoryItem result, StepScope? scope)
    {
        await progress.SaveAllAsync();
        journal.Records.AppendWaiting($"step-{result.Step}", result);
        await progress.CheckpointAsync(scope);
        journal.Records.RemoveWaiting();
    }

    private async ValueTask CommitWithStepAsync(
        HistoryItem outcome,
        StepScope scope,
        bool isParallel
    )
    {
        try
        {
            if ((isParallel || CanCrash) && outcome.Kind == HistoryKind.Completed)
            {
                // The code cannot forget a result, so the result waits until the commit has succeeded.
                await CommitAheadAsync(outcome, scope);
                progress.Add(outcome);
                journal.MustSave |= journal.History.Count > journal.Saved + 1;
                return;
            }

            // The step's result is committed together with the step's writes, and must
            // be the first history item in that commit. Commit all earlier history items first.
            await CommitHistoryAsync();
            progress.Add(outcome);
            progress.Save();
            await progress.CheckpointAsync(outcome.Kind == HistoryKind.Completed ? scope : null);
        }
        finally
        {
            await scope.ReleaseAsync();
        }
    }

    /// <summary>
    /// Returns whether the stack trace of an error should be stored: the history has room, and the error
    /// is not a repetition between two retries.
    /// </summary>
    private bool WantsStackTrace(HistoryItem error) =>
        run.Cursor.StackTraceChars < WorkflowLimits.StackTraceCharsMax
        && !(
            error.Kind == HistoryKind.Retrying
            && run.Open.Find(error.Step) is { } step
            && step.LastError.Span.SequenceEqual(error.Data.Span)
        );

    private async ValueTask TakeMessagesAsync()
    {
        if (!Running.TakeMessageSignal() || turn.Host.Source is not var (lane, running))
        {
            return;
        }

        // Timers come last, because their place in the queue is that of the commit that set them.
        foreach (
            var waiting in lane.Watch(running, Running.OnMessage)
                .Where(one => !one.IsConsumed && !progress.HasSeen(one))
                .OrderBy(one => one.State == EventState.Delayed)
        )
        {
            if (
                waiting.IsConsumed
                || WorkflowInput.Of(waiting.Record) is not { } message
                || !progress.TryMarkSeen(waiting, message)
                || await LoadAsync(waiting) is not { } record
                || await RequestAdmission.IsRepeatedAsync(turn, journal, message, record)
            )
            {
                continue;
            }

            // A cancellation gets its own turn after the steps, because the next step may clean up or
            // complete the running one. No later input may overtake the cancellation.
            _hasWaitingCancellation |=
                message.Kind == WorkflowInputKind.Cancel && run.DefersCancellation;
            if (
                _hasWaitingCancellation
                && message.Kind is not (WorkflowInputKind.Terminate or WorkflowInputKind.Rewind)
            )
            {
                continue;
            }

            while (
                !progress.IsEnding
                && !_hasWaitingCancellation
                && timers.FindOverdue(run, message, record) is { } fired
            )
            {
                await progress.AcceptAsync(fired, null);
            }

            if (progress.IsEnding || message.Kind == WorkflowInputKind.Rewind)
            {
                // The later messages concern the workflow's next state.
                lane.Unwatch(running);
                return;
            }

            if (message.Kind == WorkflowInputKind.Terminate)
            {
                progress.Termination = record.Payload;
            }
            else if (message.CarriesEvent)
            {
                // An event that overtook a cancellation would be discarded by that cancellation.
                _hasWaitingRestart |= _hasLateCancellation || IsHistoryFull;
                if (!_hasWaitingRestart)
                {
                    await progress.AcceptAsync(
                        RunSuccession.ToEvent(journal, turn.NowMs, message, record),
                        waiting
                    );
                }
            }
            else if (
                message.Restarts && (_hasLateCancellation || journal.SinceCancellation() is not [])
            )
            {
                _hasWaitingRestart |= run.StopsSingleSteps;
            }
            else if (
                message.Restarts
                && (
                    message.Type == WorkflowInput.IfStopped
                    || (turn.IsUrgent && message.Kind == WorkflowInputKind.Start)
                )
            )
            {
                // Otherwise, the restart would follow a later cancellation.
                progress.Complete(waiting);
                await TurnRouter.ClearMarkerAsync(
                    turn,
                    restarts: true,
                    record,
                    waiting.Position.Revision
                );
            }
            else if (FailingCallMessage.StepOf(message) is { } failing)
            {
                FailingCalls.Add(journal, failing);
                progress.Complete(waiting);
                journal.MustSave = true;
            }
            else if (InputOf(message, record) is { } item)
            {
                await progress.AcceptAsync(item, waiting);
            }
            else
            {
                _hasLateCancellation |= message.Kind == WorkflowInputKind.Cancel;
            }
        }
    }

    /// <summary>Returns a waiting message with its whole payload. Null if the store lacks that.</summary>
    private ValueTask<EventRecord?> LoadAsync(PendingEvent waiting) =>
        waiting.Record.Stored is null
            ? new(waiting.Record)
            : turn
                .Host.Catalog.Plugins.Find<PayloadStore>()!
                .LoadAsync(turn.Call.Home, waiting.Record, waiting.Position.Revision, default);

    /// <summary>
    /// Returns the input that a waiting message contains. Null if its own turn must handle it.
    /// </summary>
    private HistoryItem? InputOf(WorkflowInput message, EventRecord record)
    {
        var isUsable = message.Kind switch
        {
            WorkflowInputKind.Cancel => run.CanBeCancelled,
            _ when IsHistoryFull => false,
            WorkflowInputKind.Event => !_hasWaitingRestart,
            WorkflowInputKind.Result or WorkflowInputKind.Failure => run.Open.Contains(
                message.Step
            ),
            WorkflowInputKind.Timer => run.Open.Contains(message.Step)
                && !timers.IsOfEarlierWorkflow(message, record)
                && timers.TimeLeft(message) is null,
            _ => false,
        };
        var item = isUsable
            ? TurnInputs.ToHistoryItem(journal, turn.NowMs, message, record.Payload)
            : null;
        return item is { Kind: HistoryKind.Cancelled } && Running.Count > 0
            ? item with
            {
                Type = string.Join(
                    ',',
                    Running.Numbers.Select(step => step.ToString(CultureInfo.InvariantCulture))
                ),
            }
            : item;
    }
}
