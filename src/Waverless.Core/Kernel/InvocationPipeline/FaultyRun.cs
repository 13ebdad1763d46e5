namespace Waverless.Invocations;

/// <summary>Runs invocations with an injected fault.</summary>
internal static class FaultyRun
{
    /// <summary>
    /// Runs a function with an injected fault. The fault can skip the function or replace its result
    /// with an error.
    /// </summary>
    public static async ValueTask<InvocationResult> RunAsync(
        InvocationFault fault,
        Invocation call,
        Func<ValueTask<InvocationResult>> run
    )
    {
        if (fault == InvocationFault.Failure)
        {
            return InvocationResult.Fail(
                InvocationStatus.Failed,
                $"'{call.Address}' failed because the test injected a fault."
            );
        }

        var result = await run();
        return fault == InvocationFault.CrashBeforeCommit && result.IsCompleted
            ? Crashed(call)
            : result;
    }

    /// <summary>
    /// Simulates a crash after the commit by replacing a successful result with an error. The result
    /// is kept if the commit has already marked the triggering event as processed. An error would
    /// make that event run again.
    /// </summary>
    public static async ValueTask<FunctionOutcome> LoseResultAsync(
        ValueTask<FunctionOutcome> ending,
        Invocation call
    )
    {
        var outcome = await ending;
        return outcome.Result.IsCompleted && !(call.IsEventTriggered && outcome.CompletionCommitted)
            ? outcome with
            {
                Result = Crashed(call),
            }
            : outcome;
    }

    private static InvocationResult Crashed(Invocation call) =>
        InvocationResult.Fail(
            InvocationStatus.Unavailable,
            $"The node crashed while running '{call.Address}', because the test injected a fault."
        );
}
