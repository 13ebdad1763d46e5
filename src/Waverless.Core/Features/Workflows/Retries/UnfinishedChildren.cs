namespace Waverless.Workflows;

/// <summary>Finds the descendants whose effects a retry would repeat, although they remain.</summary>
/// <remarks>A repeated child is a new workflow, so no idempotency key protects it.</remarks>
internal static class UnfinishedChildren
{
    /// <summary>Refuses a plan with a terminated child, or one whose compensation has failed.</summary>
    public static async ValueTask<WorkflowRetryPlan> CheckAsync(
        WorkflowRetryPlan plan,
        CancellationToken ct
    )
    {
        for (Queue<WorkflowStep> left = new(plan.Steps); left.TryDequeue(out var call); )
        {
            if (call.ReadChild is not { } read || await read(ct) is not var (child, steps))
            {
                continue;
            }

            var reason =
                child.State == WorkflowState.Terminated ? "was terminated without its compensations"
                : steps.Any(step => step is { Undoes: not null, HasUndone: false })
                    ? "has a compensation that did not succeed"
                : null;
            if (reason is not null)
            {
                return new()
                {
                    Obstacle =
                        $"The child '{child.Id}' of '{child.Function}' {reason}, and would repeat its "
                        + $"effects. Undo them, and retry the workflow by its id from step {plan.Step}.",
                };
            }

            steps.ToList().ForEach(left.Enqueue);
        }

        return plan;
    }
}
