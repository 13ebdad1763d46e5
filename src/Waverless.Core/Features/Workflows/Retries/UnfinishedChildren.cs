using Waverless.Apps;

namespace Waverless.Workflows;

/// <summary>Finds the descendants whose effects a retry would repeat, although they remain.</summary>
/// <remarks>A repeated child is a new workflow, so no idempotency key protects it.</remarks>
internal static class UnfinishedChildren
{
    /// <summary>Refuses a plan with a terminated child, or one whose compensation has failed.</summary>
    public static async ValueTask<WorkflowRetryPlan> CheckAsync(
        NodeWorkflows workflows,
        WorkflowRetryPlan plan,
        CancellationToken ct
    )
    {
        for (Queue<WorkflowStep> left = new(plan.Steps); left.TryDequeue(out var call); )
        {
            if (
                call.StoredChild is not { } id
                || await workflows.FindStoredAsync(FunctionAddress.Parse(call.Name), id, ct)
                    is not { } child
            )
            {
                continue;
            }

            var steps = await workflows.ReadStepsAsync(child, ct);
            var reason =
                child.State == WorkflowState.Terminated ? "was terminated without its compensations"
                : steps.Count(step => step.Undoes is not null) > Undoing.CompletedIn(steps).Count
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
