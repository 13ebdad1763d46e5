using System.Text;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <content>Runs the steps that consist of user code.</content>
internal sealed partial class WorkflowTurn
{
    private readonly Queue<StepEnd> _ended = new();
    private TaskCompletionSource? _signal;
    private CancellationTokenSource? _abandoned;
    private int _running;

    /// <summary>
    /// Whether further steps must begin in another invocation, because this invocation has used half of its
    /// timeout or the node is stopping.
    /// </summary>
    private bool ShouldYield =>
        StoppingToken.IsCancellationRequested
        || _host.Time.GetElapsedTime(_call.StartTimestamp) > _call.Function.Limits.Timeout / 2;

    private bool IsEnding => _run.HasEnded || _run.BlockedReason is not null;

    /// <summary>
    /// Runs steps until none is left. Returns false if the workflow must continue in another invocation.
    /// </summary>
    private async ValueTask<bool> RunStepsAsync()
    {
        var isInterrupted = false;
        try
        {
            while (true)
            {
                if (IsEnding)
                {
                    _abandoned?.Cancel();
                }

                var isReady = !IsEnding && _run.HasReadySteps;
                var mayStart = isReady && !ShouldYield;
                if (!mayStart && _running == 0)
                {
                    return !isReady && !isInterrupted;
                }

                while (_mustSave && !IsEnding)
                {
                    Save();
                    await CheckpointAsync();
                }

                if (mayStart)
                {
                    StartSteps();
                }

                for (var end = await NextEndAsync(); end is not null; end = TakeEnd())
                {
                    Failpoints.Hit(Failpoint.StepRan);
                    isInterrupted |= !await RecordAsync(end);
                }
            }
        }
        finally
        {
            // Wait until all running steps have ended. After a failed commit, the steps run again,
            // and they must not overlap with the steps of this attempt.
            while (_running > 0)
            {
                _abandoned?.Cancel();
                if (await NextEndAsync() is { Sql: { } scope })
                {
                    await scope.ReleaseAsync();
                }
            }

            _abandoned?.Dispose();
        }
    }

    private void StartSteps()
    {
        _abandoned ??= CancellationTokenSource.CreateLinkedTokenSource(context.InterruptToken);
        while (_run.TakeReadyStep() is { } step)
        {
            _running++;
            var scope = new StepScope(context, isOfStep: true);
            var usesSql = definition.UsesSql(step.Item.Name);
            _ = ExecuteAsync(step, scope, usesSql, _abandoned.Token);
            if (!usesSql && scope.Transaction is not null)
            {
                // The step that was just started holds a database connection. Start no more steps for
                // now, because they could block this thread while they wait for that connection.
                return;
            }
        }
    }

    private async Task ExecuteAsync(
        OpenStep step,
        StepScope scope,
        bool usesSql,
        CancellationToken ct
    )
    {
        HistoryItem outcome;
        var hasChangedRows = false;
        try
        {
            scope.Enter();
            if (usesSql)
            {
                await scope.ConnectAsync(ct);
            }

            outcome = OutcomeOf(step, await TurnScheduler.RunOutside(() => step.Code!(ct)));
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
            (outcome, hasChangedRows) = (OutcomeOf(step, failure), false);
        }

        if (!hasChangedRows)
        {
            await scope.ReleaseAsync();
        }

        OnStepEnded(new StepEnd(outcome, hasChangedRows ? scope : null));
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

        var outcome = LimitOutcome(end.Outcome, _run.Bytes);
        if (end.Sql is not { } scope)
        {
            _mustSave = true;
            _run.Add(outcome);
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

            _run.Add(outcome);
            Save();
            await CheckpointAsync(outcome.Kind == HistoryKind.Completed ? scope.Transaction : null);
            return true;
        }
        finally
        {
            await scope.ReleaseAsync();
        }
    }

    private void OnStepEnded(StepEnd end)
    {
        TaskCompletionSource? signal;
        lock (_ended)
        {
            _ended.Enqueue(end);
            (signal, _signal) = (_signal, null);
        }

        signal?.SetResult();
    }

    /// <summary>Dequeues the outcome of a finished step. Returns null if the queue is empty.</summary>
    private StepEnd? TakeEnd()
    {
        lock (_ended)
        {
            if (!_ended.TryDequeue(out var end))
            {
                return null;
            }

            _running--;
            return end;
        }
    }

    /// <summary>Waits until a step has ended.</summary>
    private async ValueTask<StepEnd?> NextEndAsync()
    {
        Task ended;
        lock (_ended)
        {
            ended = _ended.Count > 0 ? Task.CompletedTask : (_signal = new()).Task;
        }

        await ended;
        return TakeEnd();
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
        var text = $"{failure.GetType().Name}: {failure.Message}";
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

    /// <summary>The outcome of one attempt to run a step.</summary>
    /// <param name="Outcome">Result or error of the attempt.</param>
    /// <param name="Sql">
    /// Service scope whose database transaction must be committed with the result. Null if there is
    /// none.
    /// </param>
    private sealed record StepEnd(HistoryItem Outcome, StepScope? Sql = null);
}
