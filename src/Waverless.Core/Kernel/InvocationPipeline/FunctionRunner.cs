using System.Diagnostics;
using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>
/// Runs one attempt of a function: provides an <see cref="InvocationHost"/>, measures the run, and
/// commits the buffered writes. The caller handles admission, threads and retries.
/// </summary>
internal sealed class FunctionRunner(
    InvocationHosts hosts,
    InvocationListeners listeners,
    Contention contention,
    CallLimiter limiter,
    IGuestThreads threads,
    TimeProvider time,
    Func<InputLoader> createLoader
)
{
    private readonly ThreadWaiter _waiter = new(threads);

    /// <summary>Like <see cref="RunAsync"/>, but blocks the current guest thread.</summary>
    public FunctionOutcome Run(DeployedFunction function, in FunctionCall call, long now) =>
        _waiter.Wait(RunAsync(function, call, now));

    /// <summary>
    /// Runs an attempt, and repeats it as long as its commit conflicts with other commits.
    /// </summary>
    /// <param name="function">Function to run.</param>
    /// <param name="call">The attempt.</param>
    /// <param name="now">Current timestamp of the node's clock.</param>
    public ValueTask<FunctionOutcome> RunAsync(
        DeployedFunction function,
        FunctionCall call,
        long now
    ) =>
        call.Invocation.Event?.Stored is null
            ? RunLoadedAsync(function, call, now)
            : LoadAndRunAsync(function, call);

    private async ValueTask<FunctionOutcome> LoadAndRunAsync(
        DeployedFunction function,
        FunctionCall call
    )
    {
        using var loader = createLoader();
        var loading = loader.LoadAsync(function, call);
        var refusal = function.App.Traits.RunsSynchronously ? _waiter.Wait(loading) : await loading;
        return refusal is { } failure
            ? new(listeners.Rejected(function, failure), false)
            : await RunLoadedAsync(function, call, time.GetTimestamp());
    }

    private ValueTask<FunctionOutcome> RunLoadedAsync(
        DeployedFunction function,
        in FunctionCall call,
        long now
    )
    {
        var ownWeight = call.Pending?.MemoryWeight ?? 0;
        var queue = ownWeight > 0 ? function.App.EnsureMemoryQueue() : function.App.MemoryQueue;
        return
            queue is not null
            && call.Invocation.CanQueueForMemory
            && queue.Enter(function.Address.Function, ownWeight) is { } turn
            ? RunInTurnAsync(function, call, queue, turn)
            : RunNowAsync(function, call, now);
    }

    private async ValueTask<FunctionOutcome> RunInTurnAsync(
        DeployedFunction function,
        FunctionCall call,
        MemoryQueue queue,
        MemoryQueue.Turn turn
    )
    {
        var invocation = call.Invocation;
        var hasFit = false;
        try
        {
            var began = time.GetTimestamp();
            var waiting = turn.Admission.Task.EndsWithinAsync(
                invocation.Deadline.Remaining(time),
                time,
                call.Cancellation
            );
            var isAdmitted = function.App.Traits.RunsSynchronously
                ? _waiter.Wait(new ValueTask<bool>(waiting))
                : await waiting;
            if (!isAdmitted)
            {
                var refusal = call.Cancellation.IsCancellationRequested
                    ? CallRejection.Cancelled(function.Address)
                    : InvocationResult.Fail(
                        InvocationStatus.Overloaded,
                        HeldMemory.Refusal(function.Address.App).Message
                    );
                return new(listeners.Rejected(function, refusal), false);
            }

            // Otherwise, an event that gets its turn late would time out and lose an attempt.
            var now = time.GetTimestamp();
            if (invocation.CanExtendDeadline && call.Claim is null)
            {
                invocation.ExtendDeadline(now - began);
            }

            invocation.MemoryWeight = turn.Weight;
            turn.Begin();
            var outcome = await RunNowAsync(function, call, now);
            hasFit = invocation.NextMemoryWeight == 0;
            return outcome;
        }
        finally
        {
            queue.Exit(turn, hasFit);
        }
    }

    private ValueTask<FunctionOutcome> RunNowAsync(
        DeployedFunction function,
        in FunctionCall call,
        long now
    )
    {
        var running = RunOnceAsync(function, call, now);
        if (function.Commit != CommitMode.Atomic)
        {
            return running;
        }

        if (running.IsCompletedSuccessfully)
        {
            var outcome = running.Result;
            return outcome.IsConflict
                ? RerunAsync(outcome, function, call)
                : new ValueTask<FunctionOutcome>(outcome);
        }

        if (!function.App.Traits.RunsSynchronously)
        {
            // EndLaterAsync already reruns an asynchronous function after a commit conflict.
            return running;
        }

        // After a commit conflict, a synchronous function must run again. Use the current thread if
        // it is a guest thread.
        return threads.IsGuestThread
            ? RerunAsync(_waiter.Wait(running), function, call)
            : RerunLaterAsync(running, function, call);
    }

    /// <summary>
    /// Runs a synchronous function again on the current guest thread, after its commit had a
    /// conflict.
    /// </summary>
    public FunctionOutcome RerunInline(
        FunctionOutcome outcome,
        DeployedFunction function,
        in FunctionCall call
    )
    {
        using var rerun = new Rerun();
        while (_waiter.Wait(contention.PrepareAsync(rerun, call, outcome)))
        {
            outcome =
                _waiter.Wait(limiter.AdmitRerunAsync(call.Invocation, call.Cancellation))
                ?? _waiter.Wait(RunAgainAsync(function, call, rerun));
        }

        return outcome;
    }

    private async ValueTask<FunctionOutcome> RerunLaterAsync(
        ValueTask<FunctionOutcome> running,
        DeployedFunction function,
        FunctionCall call
    ) => await RerunAsync(await running, function, call);

    private ValueTask<FunctionOutcome> RerunAsync(
        FunctionOutcome outcome,
        DeployedFunction function,
        in FunctionCall call
    )
    {
        if (!outcome.IsConflict)
        {
            return new ValueTask<FunctionOutcome>(outcome);
        }

        if (!function.App.Traits.RunsSynchronously)
        {
            return RerunAwaitingAsync(outcome, function, call);
        }

        if (threads.IsGuestThread)
        {
            return new ValueTask<FunctionOutcome>(RerunInline(outcome, function, call));
        }

        // The retry of a synchronous function may block, so it must run on the GuestThreads pool. If
        // the pool rejects the retry, return the commit conflict.
        var work = new GuestRerun(this, function, call, outcome);
        return threads.TryQueue(work)
            ? new ValueTask<FunctionOutcome>(work.Task)
            : new ValueTask<FunctionOutcome>(outcome);
    }

    private async ValueTask<FunctionOutcome> RerunAwaitingAsync(
        FunctionOutcome outcome,
        DeployedFunction function,
        FunctionCall call
    )
    {
        using var rerun = new Rerun();
        while (await contention.PrepareAsync(rerun, call, outcome))
        {
            outcome =
                await limiter.AdmitRerunAsync(call.Invocation, call.Cancellation)
                ?? await RunAgainAsync(function, call, rerun);
        }

        // An error that has lasted until the deadline uses an attempt of its event.
        return outcome.IsStatementError && !call.Cancellation.IsCancellationRequested
            ? outcome with
            {
                IsConflict = false,
            }
            : outcome;
    }

    private ValueTask<FunctionOutcome> RunAgainAsync(
        DeployedFunction function,
        in FunctionCall call,
        Rerun rerun
    ) => RunOnceAsync(function, call with { Rerun = rerun }, time.GetTimestamp());

    private ValueTask<FunctionOutcome> RunOnceAsync(
        DeployedFunction function,
        FunctionCall call,
        long now
    )
    {
        call.Invocation.StartTimestamp = now;
        call.Invocation.QueuedTicks = 0;
        var around = Activity.Current;
        var isCold = listeners.Began(function, call, out var activity);
        call.Invocation.Batch?.Restart();
        var host = hosts.Create(function, call, activity, isCold);
        var fault = listeners.FaultOf(call.Invocation);
        if (call.Invocation.Permit is { } permit && function.App.Traits.RunsSynchronously)
        {
            // Other runtimes can wait for an instance, and report the start themselves.
            permit.Begin();
        }

        ValueTask<InvocationResult> running;
        host.Run.EarlyRead?.Enter();
        try
        {
            running =
                fault == InvocationFault.None
                    ? host.InvokeAsync()
                    : RunWithFault(fault, call, host);
        }
        catch (Exception failure)
        {
            running = new ValueTask<InvocationResult>(RuntimeFailed(function, failure));
        }

        host.Run.EarlyRead?.Leave();
        ValueTask<FunctionOutcome> ended;
        if (running.IsCompletedSuccessfully)
        {
            var ending = host.FinishAsync(running.Result);
            if (ending.IsCompletedSuccessfully && fault != InvocationFault.CrashAfterCommit)
            {
                var outcome = ending.Result;
                host.End(outcome);
                return new ValueTask<FunctionOutcome>(outcome);
            }

            ended = EndLaterAsync(ending, host, function, call);
        }
        else
        {
            ended = FinishLaterAsync(running, host, function, call);
        }

        if (fault == InvocationFault.CrashAfterCommit)
        {
            ended = FaultyRun.LoseResultAsync(ended, call.Invocation);
        }

        if (activity is not null)
        {
            // Restore the caller's activity, so that the caller does not continue in the function's
            // activity.
            Activity.Current = around;
        }

        return ended;
    }

    // A separate method, so that invocations without an injected fault do not allocate a closure.
    private static ValueTask<InvocationResult> RunWithFault(
        InvocationFault fault,
        FunctionCall call,
        InvocationHost host
    ) =>
        FaultyRun.RunAsync(
            fault,
            call.Invocation,
            async () =>
            {
                var result = await host.InvokeAsync();

                // A crash loses what the function has kept in memory for its retry.
                call.Pending?.Progress = null;
                call.Pending?.MayHaveDuplicate |= call.Invocation.Function.Traits.HasCheckpoints;
                return result;
            }
        );

    private static InvocationResult RuntimeFailed(DeployedFunction function, Exception failure) =>
        InvocationResult.Fail(
            InvocationStatus.Failed,
            $"The runtime of '{function.Address}' failed: {failure.Message}"
        );

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<FunctionOutcome> FinishLaterAsync(
        ValueTask<InvocationResult> running,
        InvocationHost host,
        DeployedFunction function,
        FunctionCall call
    )
    {
        InvocationResult result;
        try
        {
            result = await running;
        }
        catch (Exception failure)
        {
            result = RuntimeFailed(function, failure);
        }

        return await EndLaterAsync(host.FinishAsync(result), host, function, call);
    }

    /// <summary>
    /// Waits for an invocation to end, and retries the function after a commit conflict.
    /// </summary>
    /// <remarks>
    /// Do not split this method: a second async method would add as much time as a fast function
    /// takes to run.
    /// </remarks>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<FunctionOutcome> EndLaterAsync(
        ValueTask<FunctionOutcome> ending,
        InvocationHost host,
        DeployedFunction function,
        FunctionCall call
    )
    {
        FunctionOutcome outcome;
        try
        {
            outcome = await ending;
        }
        catch
        {
            host.Close();
            throw;
        }

        host.End(outcome);
        var isFirst = call.Rerun is null && !function.App.Traits.RunsSynchronously;
        return outcome.IsConflict && isFirst
            ? await RerunAwaitingAsync(outcome, function, call)
            : outcome;
    }
}

/// <summary>Repeats a call on a guest thread after its commit had a conflict.</summary>
internal sealed class GuestRerun(
    FunctionRunner runner,
    DeployedFunction function,
    FunctionCall call,
    FunctionOutcome first
)
    : TaskCompletionSource<FunctionOutcome>(TaskCreationOptions.RunContinuationsAsynchronously),
        IThreadWork
{
    public ThreadShare Share => call.Invocation.ThreadShare;

    public void Run()
    {
        try
        {
            TrySetResult(runner.RerunInline(first, function, call));
        }
        catch (Exception failure)
        {
            TrySetException(failure);
        }
    }
}
