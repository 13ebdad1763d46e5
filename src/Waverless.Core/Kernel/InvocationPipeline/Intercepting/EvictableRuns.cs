using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Lets the memory budget end the runs of confined apps.</summary>
internal sealed class EvictableRuns : IRunInterceptor
{
    public bool AppliesTo(DeployedFunction function) =>
        function.App.Manifest.Confinement is not null;

    public async ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
    {
        var run = rest.Run;
        ct = run.AllowEviction(ct);
        try
        {
            var result = await rest.InvokeAsync(ct);
            if (result.IsCompleted || !IsEvicted())
            {
                return result;
            }
        }
        catch (OperationCanceledException) when (IsEvicted())
        {
            // Middleware has observed the token.
        }

        return InvocationResult.Fail(
            InvocationStatus.Overloaded,
            HeldMemory.Refusal(run.Call.Address.App).Message
        );

        bool IsEvicted() =>
            ct.IsCancellationRequested && !run.Attempt.Cancellation.IsCancellationRequested;
    }
}
