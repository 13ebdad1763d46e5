using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Holds the run of a step that has met a value which only other code can read.</summary>
/// <remarks>
/// The error is recorded as a deferral, so it uses no attempt. A replay cannot tell whether new code reads
/// the value, and each try repeats the step's outside effects, so the run waits for an operator's retry.
/// </remarks>
internal static class MisfitSteps
{
    public static bool NeedsOtherCode(WorkflowRun run, Exception? failure) =>
        run is ScopedRun && InvocationRefusedException.MisfitIn(failure) != FailureCode.None;

    /// <summary>Holds the run if the outcome that it has just received defers such a step.</summary>
    public static void Hold(WorkflowRun run, StepEnd end, HistoryItem outcome)
    {
        if (outcome.IsDeferral && NeedsOtherCode(run, end.Thrown))
        {
            run.HoldUntilRetry(
                $"The step '{end.Name}' cannot read a value. {WorkflowLimits.Truncate(end.Thrown!.Message)} "
                    + "Deploy code that can read it, and then retry the workflow without a step."
            );
        }
    }
}
