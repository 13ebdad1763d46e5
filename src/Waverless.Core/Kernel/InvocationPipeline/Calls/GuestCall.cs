using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Invocations;

/// <summary>A queued call that waits for a guest thread (a thread that runs function code).</summary>
internal sealed class GuestCall(DeployedFunction function, FunctionCall call, FunctionRunner runner)
    : TaskCompletionSource<InvocationResult>(TaskCreationOptions.RunContinuationsAsynchronously),
        IThreadWork
{
    public ThreadShare Share => call.Invocation.ThreadShare;

    public void Run()
    {
        function.Gate.EndThreadWait();
        if (call.Cancellation.IsCancellationRequested)
        {
            TrySetResult(
                InvocationResult.Fail(
                    InvocationStatus.Cancelled,
                    $"The caller disconnected before '{function.Address}' started."
                )
            );
            return;
        }

        var now = function.App.Time.GetTimestamp();
        if (now >= call.Invocation.Deadline.Timestamp)
        {
            TrySetResult(
                InvocationResult.Fail(
                    InvocationStatus.TimedOut,
                    $"'{function.Address}' did not start before the deadline."
                )
            );
            return;
        }

        try
        {
            TrySetResult(runner.Run(function, call, now).Result);
        }
        catch (Exception failure)
        {
            TrySetResult(InvocationResult.Fail(InvocationStatus.Failed, failure.Message));
        }
    }
}
