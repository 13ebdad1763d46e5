using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>The history, code and settings of a <see cref="WorkflowRun"/>.</summary>
/// <param name="History">Steps and inputs so far. The run appends new ones to the list.</param>
/// <param name="LastStep">Highest step number that earlier histories of the workflow used.</param>
/// <param name="Code">Starts the code with its input.</param>
internal sealed record RunSetup(
    List<HistoryItem> History,
    long LastStep,
    Func<ReadOnlyMemory<byte>, Task<InvocationResult>> Code
)
{
    public required bool IsChild { get; init; }

    /// <summary>Whether the code runs in a <see cref="PoolDiversion"/>.</summary>
    public required bool DivertsPool { get; init; }

    /// <inheritdoc cref="WorkflowSettings.HoldsOnChangedInput"/>
    public bool HoldsOnChangedInput { get; init; }

    /// <inheritdoc cref="Workflow.RejectedEvents"/>
    public int[] RejectedEvents { get; init; } = [];
}
