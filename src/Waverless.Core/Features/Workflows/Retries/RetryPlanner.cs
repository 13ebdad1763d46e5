namespace Waverless.Workflows;

/// <summary>Decides from a history where a retry begins.</summary>
internal static class RetryPlanner
{
    private const string ChooseStep = "Retry it by its id, and choose the step.";

    /// <inheritdoc cref="WorkflowRetryExtensions.PlanRetryAsync"/>
    public static WorkflowRetryPlan Plan(
        Workflow run,
        IReadOnlyList<WorkflowStep> history,
        long? step
    )
    {
        if (history.All(known => known.Kind != "start"))
        {
            return new() { Obstacle = "The workflow has no history. Start it again." };
        }

        var steps = history.Where(known => known.Number != 0).ToList();
        var obstacle = step is { } given ? Check(run, steps, given) : Choose(run, steps, out step);
        var last = step <= run.Undone?.Last ? run.Undone.Value.Last : long.MaxValue;
        return new()
        {
            Step = step,
            Steps = obstacle is null
                ? steps.FindAll(one => one.Number >= step && one.Number <= last)
                : [],
            Obstacle = obstacle,
        };
    }

    /// <summary>Returns why a retry from a step would keep undone steps. Null if it would not.</summary>
    public static string? FindKeptUndone(
        Workflow run,
        IEnumerable<WorkflowStep> steps,
        long step
    ) =>
        FindFirstUndone(run, steps) is { } first && step > first && step <= run.Undone?.Last
            ? $"The workflow '{run.Id}' cannot run again from step {step}, because compensations have "
                + $"undone earlier steps. Retry from step {first} or an earlier one."
            : null;

    private static long? FindFirstUndone(Workflow run, IEnumerable<WorkflowStep> steps) =>
        run.Undone is { } undone
            ? steps.FirstOrDefault(step => step.Number >= Math.Max(1, undone.First))?.Number
            : null;

    private static string? Check(Workflow run, List<WorkflowStep> steps, long step) =>
        step == 0 || steps.Exists(known => known.Number == step)
            ? FindKeptUndone(run, steps, step)
            : $"The workflow '{run.Id}' has no step {step}. Choose a step from its history.";

    private static string? Choose(Workflow run, List<WorkflowStep> steps, out long? step)
    {
        step = null;
        if (run.State != WorkflowState.Failed)
        {
            return run.State == WorkflowState.NeedsAttention
                ? null
                : $"The workflow has not failed. {ChooseStep}";
        }

        if (run.Parent is { } parent)
        {
            return $"The parent '{parent.Workflow}' has received this failure. Retry the parent.";
        }

        if (steps.Find(one => one.Undoes?.Steps is []) is { } unclear)
        {
            return $"The compensation at step {unclear.Number} has no step of its own, so the history does "
                + "not show what it has undone, and a retry renews no id. Check the effects, and retry the "
                + "workflow by its id. In the code, begin the undone step inside Compensable.";
        }

        // The code may have handled an earlier failure, and the steps after it must then not be repeated.
        var last = run.Undone?.Last ?? steps.LastOrDefault()?.Number;
        var failures = steps.FindAll(one => one.FailedAfter != 0);
        var unhandled = failures.Find(one => one.FailedAfter >= last)?.Number;

        // Parallel steps can fail together, and the stored step is only the one whose exception was thrown.
        long?[] starts = [FindFirstUndone(run, steps), unhandled, run.FailedStep];
        var isUnclear = run.Undone is null
            ? failures is not [] && unhandled is null
            : failures.Exists(one => one.Number > last);
        step = isUnclear ? null : starts.Min();
        return isUnclear
            ? $"The workflow continued after a failed step, or a compensation failed. {ChooseStep} To "
                + "finish a failed compensation first, choose its failed step."
            : null;
    }
}
