using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>In 1.0, steps and children keep running.</summary>
internal sealed class RunningOrphans(TrapWarnings traps) : IOrphanRules
{
    public void EndSteps(TurnContext turn, RunningSteps steps)
    {
        traps.Report(
            nameof(Behaviors.StopAbandonedWork),
            $"A workflow of '{turn.Address}' has ended, but one of its steps keeps running."
        );
        steps.DetachAll(turn.Call.Function.Limits.Timeout, turn.Host.Time);
    }

    public ValueTask EndChildrenAsync(
        TurnContext turn,
        WorkflowJournal journal,
        ReadOnlyMemory<byte> reason
    )
    {
        if (journal.FindOpenChildren().Any())
        {
            traps.Report(
                nameof(Behaviors.StopAbandonedWork),
                $"A workflow of '{turn.Address}' was terminated, but its children keep running."
            );
        }

        return default;
    }
}
