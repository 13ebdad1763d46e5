using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations.Idempotency;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>Starts admitted calls on a suitable thread, and at most once per idempotency key.</summary>
internal sealed class CallStarter(
    FunctionRunner runner,
    IGuestThreads threads,
    IdempotentCalls idempotency
)
{
    /// <summary>Runs a call, unless a call with the same idempotency key has a stored response.</summary>
    public ValueTask<InvocationResult> RunOnceAsync(
        DeployedFunction function,
        Invocation invocation,
        IdempotencyRequest request,
        Deadline deadline,
        ResultSlot? slot,
        CancellationToken ct
    ) =>
        idempotency.RunAsync(
            function,
            request with
            {
                PartitionKey = function.App.Manifest.IsKeyed
                    ? invocation.PartitionKey
                    : invocation.Request?.PartitionKey,
            },
            deadline,
            once =>
            {
                invocation.Idempotency = once;
                return RunAsync(function, invocation, slot, runner.Time.GetTimestamp(), ct);
            },
            ct
        );

    public ValueTask<InvocationResult> RunAsync(
        DeployedFunction function,
        Invocation invocation,
        ResultSlot? slot,
        long now,
        CancellationToken ct
    )
    {
        var cancellation = ct.CanBeCanceled ? ct : runner.Stopping;
        var call = new FunctionCall(invocation, null, null, cancellation, ResultSlot: slot);
        var isNested = invocation.CallDepth > 0;
        if (!function.App.Loaded.Traits.RunsSynchronously || (isNested && threads.IsGuestThread))
        {
            return ResultOf(runner.RunAsync(function, call, now));
        }

        return !isNested && function.Statistics.IsShort && threads.TryEnterInline()
            ? RunInline(function, call, now)
            : RunOnThreadAsync(function, call);
    }

    private ValueTask<InvocationResult> RunInline(
        DeployedFunction function,
        in FunctionCall call,
        long now
    )
    {
        try
        {
            return ResultOf(runner.RunAsync(function, call, now));
        }
        finally
        {
            threads.ExitInline();
        }
    }

    private ValueTask<InvocationResult> RunOnThreadAsync(
        DeployedFunction function,
        in FunctionCall call
    )
    {
        var work = new GuestCall(function, call, runner);
        function.Gate.BeginThreadWait();
        if (threads.TryQueue(work))
        {
            return new ValueTask<InvocationResult>(work.Task);
        }

        function.Gate.EndThreadWait();
        var overloaded = InvocationResult.Fail(
            InvocationStatus.Overloaded,
            $"No thread is free for '{function.Address}'; try again later."
        );
        return new(runner.Listeners.Rejected(function, overloaded));
    }

    private static ValueTask<InvocationResult> ResultOf(ValueTask<FunctionOutcome> running)
    {
        return running.IsCompletedSuccessfully
            ? new ValueTask<InvocationResult>(running.Result.Result)
            : Await(running);

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        static async ValueTask<InvocationResult> Await(ValueTask<FunctionOutcome> running) =>
            (await running).Result;
    }
}
