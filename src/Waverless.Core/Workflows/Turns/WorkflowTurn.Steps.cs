using System.Text;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <content>Runs the steps that consist of user code.</content>
internal sealed partial class WorkflowTurn
{
    private readonly Queue<StepEnd> _ended = new();

    // The attempts that are running, by the number of their step.
    private readonly SortedDictionary<long, Attempt> _running = [];
    private TaskCompletionSource? _signal;

    // Completes when the steps that began together on another thread have reached their first await.
    private Task _lastStart = Task.CompletedTask;

    // Whether a step that was started without waiting holds a database connection.
    private bool _holdsConnection;

    /// <summary>
    /// Whether further steps must begin in another invocation, because this invocation has used half of its
    /// timeout or the node is stopping.
    /// </summary>
    private bool ShouldYield =>
        StoppingToken.IsCancellationRequested
        || _host.Time.GetElapsedTime(_call.StartTimestamp) > _call.Function.Limits.Timeout / 2;

    private bool IsEnding =>
        _run.HasEnded || _run.BlockedReason is not null || _termination is not null;

    /// <summary>Whether the workflow has a new timer, which must run while the steps do.</summary>
    private bool HasUnsavedPause => _history.FindIndex(_saved, item => item.DueMs != 0) >= 0;

    /// <summary>
    /// Runs steps until none is left. Returns false if the workflow must continue in another invocation.
    /// </summary>
    private async ValueTask<bool> RunStepsAsync()
    {
        if (IsEnding || !_run.HasReadySteps)
        {
            return true;
        }

        var isInterrupted = false;
        try
        {
            while (true)
            {
                await TakeMessagesAsync();
                StopSteps();
                var isReady = !IsEnding && _run.HasReadySteps;
                var mayStart = isReady && !ShouldYield && !_holdsConnection;
                if (!mayStart && _running.Count == 0)
                {
                    return !isReady && !isInterrupted;
                }

                while (!IsEnding && (_mustSave || HasUnsavedPause))
                {
                    Save();
                    await CheckpointAsync();
                }

                if (mayStart)
                {
                    StartSteps();
                }

                await WaitAsync(orForMessage: true);
                while (TakeEnd() is { } end)
                {
                    Failpoints.Hit(Failpoint.StepRan);
                    isInterrupted |= !await RecordAsync(end);
                }
            }
        }
        finally
        {
            if (_host.Source is var (lane, running))
            {
                lane.Unwatch(running);
            }

            await KeepResultsAsync();
        }
    }

    /// <summary>
    /// Waits for the steps that are running after a commit has failed. The next attempt uses their results,
    /// and does not overlap with them.
    /// </summary>
    private async ValueTask KeepResultsAsync()
    {
        while (_running.Count > 0)
        {
            await WaitAsync(orForMessage: false);
            var end = TakeEnd();
            if (end?.Sql is { } scope)
            {
                await scope.ReleaseAsync();
            }
            else if (end?.Outcome.Kind == HistoryKind.Completed)
            {
                Remember(new Input(null, end.Outcome, null));
            }
        }
    }

    /// <summary>Cancels the running steps if the workflow is being cancelled, or cannot continue.</summary>
    private void StopSteps()
    {
        if (!IsEnding && !_run.IsCancelling)
        {
            return;
        }

        foreach (var (step, attempt) in _running.ToArray())
        {
            if (_run.HasEnded || _termination is not null)
            {
                Abandon(step);
            }
            else
            {
                attempt.Cancel();
            }
        }
    }

    /// <summary>Cancels a step whose outcome is no longer needed, and stops waiting for it.</summary>
    private void Abandon(long step)
    {
        if (_running.Remove(step, out var attempt))
        {
            _holdsConnection = false;
            attempt.IsAbandoned = true;
            attempt.Cancel();
            attempt.Dispose();
            _ = ReleaseLaterAsync(attempt.Ended!);
        }
    }

    // Rolls back the transaction of an abandoned step.
    private static async Task ReleaseLaterAsync(Task<StepEnd> ended)
    {
        if (await ended is { Sql: { } scope })
        {
            await scope.ReleaseAsync();
        }
    }

    private void StartSteps()
    {
        _lastStart = Task.CompletedTask;
        while (_run.TakeReadyStep() is { } step)
        {
            var attempt = new Attempt(context.InterruptToken);
            _running.Add(step.Number, attempt);
            if (_run.IsCancelling)
            {
                attempt.Cancel();
            }

            var scope = new StepScope(context, isOfStep: true);
            var usesSql = definition.UsesSql(step.Item.Name);
            attempt.Ended = ExecuteAsync(step, scope, usesSql, attempt);
            if (!usesSql && scope.Transaction is not null)
            {
                // The step that was just started holds a database connection. Start no more steps for
                // now, because they could block this thread while they wait for that connection.
                _holdsConnection = true;
                return;
            }
        }
    }

    private async Task<StepEnd> ExecuteAsync(
        OpenStep step,
        StepScope scope,
        bool usesSql,
        Attempt attempt
    )
    {
        HistoryItem outcome;
        Exception? thrown = null;
        var hasChangedRows = false;
        try
        {
            scope.Enter();
            if (usesSql)
            {
                await scope.ConnectAsync(attempt.Token);
            }

            outcome = OutcomeOf(step, await RunCodeAsync(step, attempt, usesSql));
            if (outcome.Kind == HistoryKind.Completed && scope.Transaction is { } transaction)
            {
                definition.AddSqlStep(step.Item.Name);
                hasChangedRows = await transaction.CompleteAsync();
                if (transaction.Failure is { } failure)
                {
                    throw new InvocationRefusedException(failure.Status, failure.Reason);
                }
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            (outcome, thrown, hasChangedRows) = (OutcomeOf(step, failure), failure, false);
        }

        if (!hasChangedRows)
        {
            await scope.ReleaseAsync();
        }

        var end = new StepEnd(step.Item.Name, outcome, hasChangedRows ? scope : null, thrown);
        lock (_ended)
        {
            _ended.Enqueue(end);
        }

        Signal();
        return end;
    }

    private async Task<byte[]> RunCodeAsync(OpenStep step, Attempt attempt, bool usesSql)
    {
        var available = _call.Function.Limits.Timeout / 2;
        if (step.Timeout > available)
        {
            throw new StepFailedException(
                $"The step '{step.Item.Name}' has the timeout {step.Timeout}, but the workflow allows "
                    + $"{available}. Pass f => f.Timeout(...) with twice the step's timeout to AddWorkflow."
            );
        }

        Task<byte[]> Start() => TurnScheduler.RunOutside(() => step.Code!(attempt.Token));

        // A step with SQL has waited for its connection, and must not use the state of the turn here.
        if (step.Timeout is null && (usesSql || _run.NextWait is null))
        {
            return await Start();
        }

        // Code that blocks its thread must not keep the turn from receiving a timeout or an event. The steps
        // therefore start on another thread, but still one at a time.
        var started = new TaskCompletionSource();
        if (!usesSql)
        {
            await Interlocked.Exchange(ref _lastStart, started.Task);
        }

        using var ended = new CancellationTokenSource();
        var timeout = step.Timeout ?? Timeout.InfiniteTimeSpan;
        var expired = Task.Delay(timeout, _host.Time, ended.Token);
        var starting = Task.Factory.StartNew(
            Start,
            new CancellationToken(canceled: attempt.IsAbandoned),
            TaskCreationOptions.None,
            TaskScheduler.Current
        );
        await Task.WhenAny(starting, expired);
        started.SetResult();
        var running = starting.Unwrap();
        await Task.WhenAny(running, expired);
        ended.Cancel();
        if (!running.IsCompleted)
        {
            attempt.Cancel();
            throw new InvocationRefusedException(
                InvocationStatus.TimedOut,
                $"The step '{step.Item.Name}' did not end within {timeout}."
            );
        }

        return await running;
    }

    /// <summary>
    /// Passes the outcome of a step to the workflow's code. Returns false if the step must run again,
    /// because the node cancelled it.
    /// </summary>
    private async ValueTask<bool> RecordAsync(StepEnd end)
    {
        if (end.Outcome.Kind != HistoryKind.Completed && StoppingToken.IsCancellationRequested)
        {
            return false;
        }

        var outcome = end.Outcome;
        if (end.Thrown is { } thrown && _run.WantsStackTrace(outcome))
        {
            outcome = outcome with { Type = ToStored(StackTraces.Of(thrown)) };
        }

        outcome = LimitOutcome(outcome, _run.Bytes);
        if (outcome.Kind == HistoryKind.Retrying && _run.IsCancelling)
        {
            outcome = outcome with { Kind = HistoryKind.Failed, DueMs = 0 };
        }

        if (outcome.Kind != HistoryKind.Completed && !_run.IsCancelling)
        {
            _host.Reports.CountStepFailure(Address);
        }

        // A repeated error has no stack trace, and is not logged again.
        if (outcome is { Kind: HistoryKind.Retrying, StackTrace: { } trace })
        {
            _host.Reports.LogRetry(Address, _id, end.Name, trace);
        }

        if (end.Sql is not { } scope)
        {
            await AcceptAsync(outcome, null);
            return true;
        }

        try
        {
            // The step's result is committed together with the step's database transaction, and must
            // be the first history item in that commit. Commit all earlier history items first.
            while (_saved < _history.Count)
            {
                Save();
                await CheckpointAsync();
            }

            Add(outcome);
            Save();
            await CheckpointAsync(outcome.Kind == HistoryKind.Completed ? scope.Transaction : null);
            return true;
        }
        finally
        {
            await scope.ReleaseAsync();
        }
    }

    private void Signal()
    {
        TaskCompletionSource? signal;
        lock (_ended)
        {
            (signal, _signal) = (_signal, null);
        }

        signal?.SetResult();
    }

    /// <summary>
    /// Dequeues the outcome of a step that was not abandoned. Returns null if there is none.
    /// </summary>
    private StepEnd? TakeEnd()
    {
        lock (_ended)
        {
            while (_ended.TryDequeue(out var end))
            {
                if (_running.Remove(end.Outcome.Step, out var attempt))
                {
                    _holdsConnection = false;
                    attempt.Dispose();
                    return end;
                }
            }

            return null;
        }
    }

    /// <summary>Waits until a step has ended, or optionally until a message has arrived.</summary>
    private Task WaitAsync(bool orForMessage)
    {
        lock (_ended)
        {
            return _ended.Count > 0 || (orForMessage && _hasMessages)
                ? Task.CompletedTask
                : (_signal = new()).Task;
        }
    }

    private HistoryItem OutcomeOf(OpenStep step, byte[] result) =>
        result.Length <= WorkflowLimits.ResultBytesMax
            ? new HistoryItem(HistoryKind.Completed, step.Number, NowMs) { Data = result }
            : Failure(
                step.Number,
                $"The result has {result.Length} bytes; expected at most {WorkflowLimits.ResultBytesMax}."
            );

    private HistoryItem OutcomeOf(OpenStep step, Exception failure)
    {
        var text = WorkflowRun.TextOf(failure);
        if (failure is StepFailedException)
        {
            return Failure(step.Number, failure.Message);
        }

        var error =
            failure is InvocationRefusedException refused ? ErrorClasses.Of(refused.Status)
            : failure is OperationCanceledException && context.DeadlineFired ? ErrorClass.TimedOut
            : ErrorClass.Failed;
        var attempts = step.FailedAttempts + 1;
        var retry = _call.Function.Retry;
        if (_host.Retries.GetDelay(attempts, retry, error, step.AttemptsMax) is not { } wait)
        {
            return Failure(step.Number, text);
        }

        return new HistoryItem(HistoryKind.Retrying, step.Number, NowMs)
        {
            Data = Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(text)),
            DueMs = NowMs + (long)wait.TotalMilliseconds,
        };
    }

    private HistoryItem Failure(long step, string text) =>
        new(HistoryKind.Failed, step, NowMs)
        {
            Data = Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(text)),
        };

    /// <summary>A running attempt of a step.</summary>
    private sealed class Attempt : IDisposable
    {
        // Has neither a timer nor a link, and is not disposed, because an abandoned step still uses it.
        private readonly CancellationTokenSource _source = new();
        private readonly CancellationTokenRegistration _link;

        public Attempt(CancellationToken interrupt) => _link = interrupt.Register(Cancel);

        public CancellationToken Token => _source.Token;

        public Task<StepEnd>? Ended { get; set; }

        public bool IsAbandoned { get; set; }

        public void Cancel()
        {
            try
            {
                _source.Cancel();
            }
            catch (AggregateException)
            {
                // A callback of the step has thrown. The step's own outcome still counts.
            }
        }

        public void Dispose() => _link.Unregister();
    }

    /// <summary>The outcome of one attempt to run a step.</summary>
    /// <param name="Name">Name of the step.</param>
    /// <param name="Outcome">Result or error of the attempt.</param>
    /// <param name="Sql">
    /// Service scope whose database transaction must be committed with the result. Null if there is
    /// none.
    /// </param>
    /// <param name="Thrown">Exception of the attempt. Null if there is none.</param>
    private sealed record StepEnd(
        string Name,
        HistoryItem Outcome,
        StepScope? Sql,
        Exception? Thrown
    );
}
