using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Invocations;

/// <summary>Ends the runs of atomic functions whose app is repartitioned before they commit.</summary>
internal static class OutdatedRuns
{
    /// <summary>Returns whether a run has met another layout than the one in which it began.</summary>
    public static bool IsOutdated(this InvocationRun run, in InvocationResult result) =>
        run.IsAtomic
        && !run.Function.IsStateless
        && (
            (run.Call.Home.Epoch != 0 && run.Call.Home.Epoch < run.Function.App.LayoutGate.Epoch)
            || (
                result.Status == InvocationStatus.Unavailable
                && result.Code == FailureCode.Repartitioned
            )
        );

    /// <summary>Returns the result of such a run. The call is repeated unless it has had effects.</summary>
    public static InvocationResult Repartitioned(this InvocationRun run) =>
        InvocationResult.Fail(
            InvocationStatus.Unavailable,
            PartitionFence.ReasonFor(run.Call.Address.App),
            FailureCode.Repartitioned
        ) with
        {
            HasMoved = run.Calls is null && run.Call.CanRunAgain,
        };
}
