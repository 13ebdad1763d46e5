namespace Waverless.Workflows;

/// <summary>Declares the steps of a workflow together with their compensations.</summary>
public static class WorkflowCompensationExtensions
{
    /// <summary>
    /// Runs work, and adds its compensation when the work has succeeded. If the workflow fails or is
    /// cancelled later, its compensations run in reverse order. A retry repeats undone work with new ids.
    /// </summary>
    /// <typeparam name="T">Type of the work's result.</typeparam>
    /// <param name="flow">Context of the workflow.</param>
    /// <param name="work">Workflow code, usually one step or call.</param>
    /// <param name="undo">Workflow code that receives the result and undoes the work.</param>
    /// <returns>The result of the work.</returns>
    public static async Task<T> Compensable<T>(
        this WorkflowContext flow,
        Func<Task<T>> work,
        Func<T, Task> undo
    )
    {
        var run = RunOf(flow, work, undo);
        var steps = run.Claims.BeginWork();
        var result = await work();
        run.EnsureCurrent();
        run.Compensations.Add(() => undo(result), steps);
        return result;
    }

    /// <inheritdoc cref="Compensable{T}" path="/summary"/>
    /// <param name="flow">Context of the workflow.</param>
    /// <param name="work">Workflow code, usually one step or call.</param>
    /// <param name="undo">Workflow code that undoes the work.</param>
    public static async Task Compensable(
        this WorkflowContext flow,
        Func<Task> work,
        Func<Task> undo
    )
    {
        var run = RunOf(flow, work, undo);
        var steps = run.Claims.BeginWork();
        await work();
        run.EnsureCurrent();
        run.Compensations.Add(undo, steps);
    }

    private static WorkflowRun RunOf(WorkflowContext flow, Delegate work, Delegate undo)
    {
        ArgumentNullException.ThrowIfNull(flow);
        ArgumentNullException.ThrowIfNull(work);
        ArgumentNullException.ThrowIfNull(undo);
        flow.Turn.Run.EnsureCurrent();
        return flow.Turn.Run;
    }
}
