namespace Waverless.Workflows;

/// <summary>What a retry of a workflow would do. Immutable.</summary>
public sealed record WorkflowRetryPlan
{
    /// <summary>
    /// The step to pass to <see cref="IWorkflows.RetryAsync"/>. Null if no step runs again, or if the
    /// history does not decide the step.
    /// </summary>
    public long? Step { get; init; }

    /// <summary>The recorded steps that would run again, in order.</summary>
    public IReadOnlyList<WorkflowStep> Steps { get; init; } = [];

    /// <summary>
    /// Why the retry would be refused or would repeat the effects of a child, and what to do instead. Null
    /// if there is no such reason.
    /// </summary>
    public string? Obstacle { get; init; }
}

/// <summary>Shows the effect of a retry before it is made.</summary>
public static class WorkflowRetryExtensions
{
    /// <summary>Returns the steps that a retry would run again. Changes nothing.</summary>
    /// <param name="workflows">The workflows.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="step">First step to repeat. Null for the step that a bulk retry would choose.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>Null if there is no such workflow.</returns>
    public static async ValueTask<WorkflowRetryPlan?> PlanRetryAsync(
        this IWorkflows workflows,
        string function,
        string id,
        long? step = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(workflows);
        if (
            await workflows.FindAsync(function, id, ct) is not { } run
            || await workflows.ReadHistoryAsync(function, id, ct) is not { } steps
        )
        {
            return null;
        }

        return await UnfinishedChildren.CheckAsync(RetryPlanner.Plan(run, steps, step), ct);
    }
}
