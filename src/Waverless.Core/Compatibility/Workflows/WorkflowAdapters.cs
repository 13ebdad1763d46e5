using Waverless.Apps;
using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>Selects the rules for workflows at a node's level of defaults.</summary>
internal static class WorkflowAdapters
{
    public static void AddTo(Plugins plugins, Behaviors behaviors) =>
        plugins.Add(
            new InferredRuns(behaviors),
            !behaviors.StrictWorkflowIds ? new SharedIds(behaviors.Traps)
                : behaviors.ExactWorkflowEvents ? new ClaimedIds()
                : new TimedIds(),
            behaviors.StrictCancellation ? new CompleteStops() : new PartialStops(behaviors.Traps),
            behaviors.StopAbandonedWork
                ? new StoppedOrphans()
                : new RunningOrphans(behaviors.Traps),
            behaviors.InterruptCancelledSteps ? new InterruptedSteps() : new FinishedSteps()
        );
}
