using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>In 1.1, a cancellation cancels the running steps, and those that start later.</summary>
internal sealed class InterruptedSteps : IInterruptRules
{
    public bool DefersCancellation(WorkflowRun run) => false;

    public void OnLateStep(TurnContext turn) { }

    public bool InterruptsSteps(WorkflowRun run) => run.StopsAllSteps;

    public bool InterruptsUnneeded(OpenStep step) => true;
}
