using Waverless.Apps;
using Waverless.Compatibility;

namespace Waverless.Workflows;

/// <summary>Decides whether the cancellation of a workflow reaches its running steps.</summary>
internal interface IInterruptRules : IPlugin
{
    /// <summary>Returns whether a cancellation waits for its own turn.</summary>
    bool DefersCancellation(WorkflowRun run);

    /// <summary>Called before steps start although a cancellation is waiting.</summary>
    void OnLateStep(TurnContext turn);

    /// <summary>Returns whether all steps of a run must be cancelled now.</summary>
    bool InterruptsSteps(WorkflowRun run);

    /// <summary>Returns whether a running step that is no longer needed must be cancelled.</summary>
    bool InterruptsUnneeded(OpenStep step);
}

/// <summary>Running steps finish. A run from before 1.2 also starts the steps up to its next wait.</summary>
internal sealed class FinishedSteps : IInterruptRules
{
    public bool DefersCancellation(WorkflowRun run) =>
        run is { CanBeCancelled: true, StopsSingleSteps: false };

    public void OnLateStep(TurnContext turn) =>
        turn.Host.Behaviors.Traps.Report(
            nameof(Behaviors.InterruptCancelledSteps),
            $"A workflow of '{turn.Address}' was cancelled, but runs further steps until its next wait.",
            "To stop them as 1.1.0 did, set 'Waverless:Compatibility:InterruptCancelledSteps'"
        );

    public bool InterruptsSteps(WorkflowRun run) => false;

    public bool InterruptsUnneeded(OpenStep step) => step.IsInterruptible;
}
