using Waverless.Apps;

namespace Waverless.Workflows;

/// <summary>Continues the runs whose stored start is not scoped. No new run has such a start.</summary>
internal interface IEarlierRuns : IPlugin
{
    /// <param name="start">The first item of the history.</param>
    /// <param name="setup">The history, and the code with its context.</param>
    /// <param name="flow">The context.</param>
    /// <param name="code">The code without a context.</param>
    /// <param name="isDry">Whether the run only compares the code with the history.</param>
    WorkflowRun Create(
        HistoryItem start,
        RunSetup setup,
        WorkflowContext flow,
        WorkflowCode code,
        bool isDry
    );

    /// <summary>Runs the part of a turn that can resume the code of such a workflow.</summary>
    ValueTask<LoadedWorkflow?> ContinueAsync(
        TurnContext turn,
        Func<ValueTask<LoadedWorkflow?>> work
    );
}
