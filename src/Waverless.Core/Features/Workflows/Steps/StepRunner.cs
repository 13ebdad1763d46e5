using System.Text;
using Waverless.Events;
using Waverless.Flow;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Sql;

namespace Waverless.Workflows;

/// <summary>Runs the user code of steps, and converts its results and exceptions to outcomes.</summary>
internal sealed class StepRunner(
    TurnContext turn,
    WorkflowDefinition definition,
    WorkflowRun run,
    RunningSteps steps,
    DateTimeOffset createdAt
)
{
    /// <summary>Number of deferrals after which a step's delays grow, to bound its history.</summary>
    private const int PromptDeferralsMax = 100;

    // Completes when the steps that began together on another thread have reached their first await.
    private Task _lastStart = Task.CompletedTask;
    private int _running;
    private bool _hasReturned;

    public StepLimits Limits => field ??= new(turn, run.Open, steps);

    private bool SeparatesSteps => turn.Function.Resources.Environment.HasTransactions;

    /// <summary>Starts the steps that are ready.</summary>
    public void StartSteps()
    {
        _lastStart = Task.CompletedTask;
        var mayHoldRows = steps.Count > 0;
        while (run.Open.TakeReadyStep() is { } step)
        {
            if (step.Declaration is { } declaration)
            {
                step.Declaration = null;
                step.AddLimits(definition.LimitsOf(declaration));
            }

            LimitPermit? permit = null;
            if (
                !step.Limits.IsEmpty
                && Limits.FindError(step) is null
                && (permit = Limits.TryStart(step)) is null
            )
            {
                continue;
            }

            var attempt = new StepAttempt(turn.Function.Resources.InterruptToken)
            {
                Permit = permit,
                MayWaitForTurn = mayHoldRows && SeparatesSteps,
            };
            steps.Add(step.Number, attempt);
            if (run.InterruptsAllSteps)
            {
                attempt.Cancel();
            }

            var scope = new StepScope(turn.Function, isOfStep: true, attempt.Token)
            {
                Permit = permit,
                Number = step.Number,
                Key = step.Key,
                HistoryCount = run.History.Count,
                Unsent = UnsentStep.Take(turn.Identity, step.Number),
                IsAlone =
                    steps.Count == 1
                    && run.Open is { HasReadySteps: false, NextWait: null }
                    && step is { Timeout: null, IsInterruptible: false, FailedAttempts: 0 }
                    && (permit, turn.Host.Middleware) is (null, null),
            };
            if (turn.Host.Middleware is { } pipeline)
            {
                attempt.Middleware = new(
                    pipeline,
                    turn.Function,
                    turn.LocalId,
                    step,
                    scope,
                    attempt.Token
                );
            }

            var usesSql = definition.UsesSql(step.Item.Name);
            attempt.Ended = ExecuteAsync(step, scope, usesSql, attempt);
            mayHoldRows |= !attempt.Ended.IsCompleted || scope.HasWrites;
            if (!usesSql && scope.Transaction is { IsQueued: false })
            {
                // The step that was just started holds a database connection. Start no more steps for
                // now, because they could block this thread while they wait for that connection.
                steps.HoldsConnection = true;
                return;
            }
        }
    }

    private async Task<StepEnd> ExecuteAsync(
        OpenStep step,
        StepScope scope,
        bool usesSql,
        StepAttempt attempt
    )
    {
        HistoryItem outcome;
        Exception? thrown = null;
        var (commits, isUnknown, hasResult) = (false, false, false);
        try
        {
            if (!step.Limits.IsEmpty && Limits.FindError(step) is { } invalid)
            {
                throw new StepFailedException(invalid);
            }

            using var held = HeldLimits.Enter(step.Limits);
            scope.Enter();
            if (step.Deferrals > 0)
            {
                turn.Call.TestsConnections = true;
            }

            var receipts = turn.Host.Catalog.Plugins.Find<IStepReceipts>();
            var name = receipts is null
                ? null
                : $"{turn.Id}\n{createdAt.ToUnixTimeMilliseconds()}\n{step.Number}";
            var finding =
                receipts?.FindAsync(turn.Call, name!, turn.Function.Resources.InterruptToken)
                ?? default;
            (usesSql, isUnknown) = (usesSql || !finding.IsCompleted, true);
            var receipt = await finding;
            (scope.ChangedRows, isUnknown) = (receipt?.Transaction, false);
            if (usesSql)
            {
                await scope.ConnectAsync(attempt.Token);
            }

            var result = receipt?.Result ?? await RunAndCheckAsync(step, scope, attempt, usesSql);
            if (await scope.FlushAsync() is { } unstored)
            {
                throw unstored;
            }

            outcome = OutcomeOf(step, scope, result);
            hasResult = true;
            Runtime.FailedUnit.ThrowIfIn(scope.Store?.Host);
            if (outcome.Kind == HistoryKind.Completed && scope.Transaction is { } transaction)
            {
                if (!transaction.IsQueued)
                {
                    definition.AddSqlStep(step.Item.Name);
                }

                scope.ChangedRows = await transaction.CompleteAsync() ? transaction : null;
                if (scope.ChangedRows is null || transaction.Failure is not null)
                {
                    await scope.RequireCurrentReadsAsync();
                }

                if (scope.ChangedRows is null)
                {
                    await transaction.CommitAsync();
                }

                if (transaction.Failure is { } failure)
                {
                    throw new InvocationRefusedException(failure.Status, failure.Reason);
                }
            }
            else if (scope.Store is { HasWrites: false })
            {
                await scope.RequireCurrentReadsAsync();
            }

            await scope.CloseAsync();
            commits = outcome.Kind == HistoryKind.Completed && scope.HasWrites;
            attempt.Permit?.Succeeded();
        }
        catch (Exception failure) when (isUnknown)
        {
            // The step can already have committed, so it must not fail.
            (outcome, thrown) = (Deferral(step, Throttle.Default, failure.Message), failure);
        }
        catch (Exception failure) when (scope.MustRunAgain)
        {
            // The turn runs again, and does not record this outcome.
            scope.Store!.MarkConflicted();
            (outcome, thrown, commits) = (Failure(step.Number, failure.Message), failure, true);
        }
        catch (Exception failure) when (Throttle.Of(failure, turn.Host.Time) is { } later)
        {
            attempt.Permit?.Report(later.ToResult(), turn.Call.Function.Retry);

            // The step spends a long delay in the queue of its limits, where a resume reaches it.
            var queues =
                attempt.Permit is { HasHeldBack: true } && later.Delay > Throttle.Default.Delay;
            outcome = Deferral(step, queues ? Throttle.Default : later, "");
        }
        catch (Exception failure)
        {
            (outcome, thrown, commits) = (OutcomeOf(step, scope, attempt, failure), failure, false);
            outcome = outcome with { Doubt = StepDoubts.Of(failure, scope) };
        }
        finally
        {
            attempt.Permit?.Release();
        }

        if (!commits)
        {
            await scope.ReleaseAsync();
        }

        // A step with a result may have committed, and a cancelled step may not run again.
        if (
            outcome.Kind == HistoryKind.Retrying
            && !hasResult
            && (
                !attempt.Token.IsCancellationRequested
                || thrown is InvocationRefusedException { Status: InvocationStatus.TimedOut }
            )
        )
        {
            await scope.DiscardAsync();
        }

        if (attempt.Middleware is { } middleware && outcome.Kind != HistoryKind.Completed)
        {
            var isThrottled = outcome.IsDeferral && thrown is null;
            await middleware.ReportAsync(
                new(isThrottled ? InvocationStatus.Throttled : middleware.StatusOf(thrown))
            );
        }

        var end = new StepEnd(step.Item.Name, outcome, commits ? scope : null, thrown)
        {
            Middleware = attempt.Middleware is { HasCallbacks: true } waiting ? waiting : null,
        };
        steps.OnEnded(end);
        return end;
    }

    /// <summary>Lets the workflow's own services check what the step has done to them.</summary>
    private async ValueTask<byte[]> RunAndCheckAsync(
        OpenStep step,
        StepScope scope,
        StepAttempt attempt,
        bool usesSql
    )
    {
        var hasReturned = false;
        try
        {
            if (Interlocked.Increment(ref _running) == 1)
            {
                turn.OnSteps(StepMoment.FirstStarting);
            }

            var result = await RunCodeAsync(step, scope, attempt, usesSql);
            if (
                step.MustEndInTime
                && scope.Unsent is null
                && attempt.Token.IsCancellationRequested
                && turn.Function.Resources.IsLate
            )
            {
                throw LateSteps.TimedOut(step);
            }

            _hasReturned = hasReturned = true;
            return result;
        }
        catch (Exception failure)
            when (!attempt.Token.IsCancellationRequested
                && Throttle.Of(failure, turn.Host.Time) is null
            )
        {
            await scope.RequireCurrentReadsAsync();
            throw;
        }
        finally
        {
            if (
                Interlocked.Decrement(ref _running) == 0
                && Interlocked.Exchange(ref _hasReturned, false)
            )
            {
                turn.OnSteps(StepMoment.LastEnded);
            }
            else if (hasReturned)
            {
                turn.OnSteps(StepMoment.OneReturned);
            }
        }
    }

    private async Task<byte[]> RunCodeAsync(
        OpenStep step,
        StepScope scope,
        StepAttempt attempt,
        bool usesSql
    )
    {
        var available = turn.Call.Function.Limits.Timeout / 2;
        if (step.Timeout > available)
        {
            throw new StepFailedException(
                $"The step '{step.Item.Name}' has the timeout {step.Timeout}, but the workflow allows "
                    + $"{available}. Pass f => f.Timeout(...) with twice the step's timeout to AddWorkflow."
            );
        }

        Task<byte[]> Start()
        {
            attempt.Permit?.Begin();
            return TurnScheduler.RunOutside(() =>
                scope.SaveAfterAsync(
                    scope.Unsent?.ResumeAsync(scope.Services)
                        ?? attempt.Middleware?.RunAsync()
                        ?? step.Code!(attempt.Token)
                )
            );
        }

        // A step with SQL has waited for its connection, and must not use the state of the turn here.
        if (
            step.Timeout is null
            && !attempt.MayWaitForTurn
            && (
                usesSql
                || (
                    run.Open.NextWait is null
                    && step is not { IsInterruptible: true, IsDropped: false }
                )
            )
        )
        {
            return await Start();
        }

        // Code that blocks its thread must not keep the turn from receiving a timeout or an event, or from
        // committing another step. The steps therefore start on another thread. Steps without SQL that
        // became ready together still start one at a time.
        var started = new TaskCompletionSource();
        if (!usesSql)
        {
            await Interlocked.Exchange(ref _lastStart, started.Task);
        }

        using var ended = new CancellationTokenSource();
        var timeout = step.Timeout ?? Timeout.InfiniteTimeSpan;
        var expired = Task.Delay(timeout, turn.Host.Time, ended.Token);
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
            attempt.Permit?.Abandoned = running;
            scope.Abandon(running);
            attempt.Cancel();
            throw new InvocationRefusedException(
                InvocationStatus.TimedOut,
                $"The step '{step.Item.Name}' did not end within {timeout}."
            );
        }

        return await running;
    }

    private int ResultBytesMax => PayloadLimits.Of(turn.Host.Catalog).Kept;

    private HistoryItem OutcomeOf(OpenStep step, StepScope scope, byte[] result) =>
        result.Length <= MessageLimits.PayloadBytesMax || result.Length <= ResultBytesMax
            ? new HistoryItem(HistoryKind.Completed, step.Number, turn.NowMs)
            {
                Data = result,
                HasReadKey = scope.HasReadKey,
            }
            : Failure(
                step.Number,
                $"The result has {result.Length} bytes; expected at most {ResultBytesMax}."
            ) with
            {
                Doubt = Doubt.Lost,
            };

    private HistoryItem OutcomeOf(
        OpenStep step,
        StepScope scope,
        StepAttempt attempt,
        Exception failure
    )
    {
        // A value that only the step has read is no longer known when an operator reads the error.
        var text = failure is StepFailedException ? failure.Message : RunFailures.TextOf(failure);
        text = InvocationSecrets.WithHandled(null, turn.Call)?.Mask(text) ?? text;
        if (failure is StepFailedException)
        {
            return Failure(step.Number, text);
        }

        var error =
            failure is InvocationRefusedException refused ? ErrorClasses.Of(refused.Status)
            : failure is KvWriteException write
                ? ErrorClasses.Of(CommitFailures.StatusOf(write.Result))
            : failure is OperationCanceledException && turn.Function.Resources.DeadlineFired
                ? ErrorClass.TimedOut
            : ErrorClass.Failed;
        var attempts = step.FailedAttempts + 1;
        var retry = turn.Call.Function.Retry;
        var isCancelled = attempt.Token.IsCancellationRequested && error != ErrorClass.TimedOut;
        if (!isCancelled && (scope.IsDatabaseUnreached || MisfitSteps.NeedsOtherCode(run, failure)))
        {
            return Deferral(step, Throttle.Default, text);
        }

        if (!isCancelled && PermitReports.MayBeOutage(error, retry))
        {
            attempt.Permit?.Failed();
        }

        var delay = turn.Host.Retries.GetDelay(attempts, retry, error, step.AttemptsMax);
        var work = (turn.Address, turn.Id, step.Number);
        if (attempt.Permit?.PauseAfter(work, attempts, isLast: delay is null) is not null)
        {
            return Deferral(step, Throttle.Default, text);
        }

        if (delay is not { } wait)
        {
            return Failure(step.Number, text);
        }

        return new HistoryItem(HistoryKind.Retrying, step.Number, turn.NowMs)
        {
            Data = Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(text)),
            DueMs = turn.NowMs + (long)wait.TotalMilliseconds,
        };
    }

    private HistoryItem Deferral(OpenStep step, Throttle later, string error) =>
        new(HistoryKind.Retrying, step.Number, turn.NowMs)
        {
            Name = HistoryItem.Deferral,
            Data = Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(error)),
            DueMs =
                turn.NowMs
                + Math.Max(later.DelayMs, (step.Deferrals - PromptDeferralsMax) * 1_000L),
        };

    private HistoryItem Failure(long step, string text) =>
        HistoryItem.Failure(step, turn.NowMs, text);
}
