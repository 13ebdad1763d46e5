using Waverless.Apps;

namespace Waverless.Workflows;

/// <summary>Handles the steps and children that are running when their workflow ends.</summary>
internal interface IOrphanRules : IPlugin
{
    /// <summary>Handles the steps of a workflow that a message has ended.</summary>
    void EndSteps(TurnContext turn, RunningSteps steps);

    /// <summary>Handles the children of a terminated workflow.</summary>
    ValueTask EndChildrenAsync(
        TurnContext turn,
        WorkflowJournal journal,
        ReadOnlyMemory<byte> reason
    );
}

/// <summary>No step outlives its workflow, and a termination reaches all children.</summary>
internal sealed class StoppedOrphans : IOrphanRules
{
    public void EndSteps(TurnContext turn, RunningSteps steps) => steps.CancelAll(abandons: true);

    public ValueTask EndChildrenAsync(
        TurnContext turn,
        WorkflowJournal journal,
        ReadOnlyMemory<byte> reason
    ) => journal.SignalChildrenAsync(WorkflowInputKind.Terminate, reason);
}
