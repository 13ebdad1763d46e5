namespace Waverless.Workflows;

/// <summary>The limits that depend on the rules with which a run began.</summary>
internal sealed record HistoryCapacity(
    int StepsMax,
    int BytesMax,
    int CleanupStepsMax,
    int CleanupBytesMax,
    int StoredBytesMax
)
{
    public static HistoryCapacity Scoped { get; } =
        new(
            WorkflowLimits.ScopedStepsMax,
            WorkflowLimits.ScopedBytesMax,
            WorkflowLimits.ScopedStepsMax,
            WorkflowLimits.ScopedBytesMax / 2,
            WorkflowLimits.ScopedBytesMax * 2
        );

    public static HistoryCapacity Earlier { get; } =
        new(
            WorkflowLimits.StepsMax,
            WorkflowLimits.HistoryBytesMax,
            WorkflowLimits.CompensationStepsMax,
            WorkflowLimits.CompensationBytesMax,
            WorkflowLimits.StoredBytesMax
        );
}
