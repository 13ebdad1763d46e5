namespace Waverless.Workflows;

/// <summary>Clean-up, and races with a result.</summary>
public static class WorkflowContextScopeExtensions
{
    /// <summary>
    /// Runs code now, even if the workflow is cancelled or the calling branch has lost a race. Only a
    /// termination stops the code, so give its waits a timeout.
    /// </summary>
    /// <param name="flow">Context of the workflow.</param>
    /// <param name="code">Workflow code, which can use all members of the context.</param>
    public static Task Cleanup(this WorkflowContext flow, Func<Task> code)
    {
        ArgumentNullException.ThrowIfNull(flow);
        ArgumentNullException.ThrowIfNull(code);
        return flow.Turn.Run.RunCleanup(code);
    }

    /// <inheritdoc cref="Cleanup(WorkflowContext, Func{Task})"/>
    public static Task<T> Cleanup<T>(this WorkflowContext flow, Func<Task<T>> code)
    {
        ArgumentNullException.ThrowIfNull(flow);
        ArgumentNullException.ThrowIfNull(code);
        return flow.Turn.Run.RunCleanup(code);
    }

    /// <inheritdoc cref="Cleanup(WorkflowContext, Func{Task})"/>
    public static void Cleanup(this WorkflowContext flow, Action code)
    {
        ArgumentNullException.ThrowIfNull(code);
        var ended = flow.Cleanup(() =>
        {
            code();
            return Task.CompletedTask;
        });

        // The task has ended, so this only throws its exception.
        ended.GetAwaiter().GetResult();
    }

    /// <summary>Like <see cref="WorkflowContext.Race"/>, but returns the winner's result.</summary>
    /// <typeparam name="T">Type of the results.</typeparam>
    /// <param name="flow">Context of the workflow.</param>
    /// <param name="branches">The branches.</param>
    public static async Task<T> RaceForResult<T>(
        this WorkflowContext flow,
        params Func<Task<T>>[] branches
    )
    {
        ArgumentNullException.ThrowIfNull(flow);
        ArgumentNullException.ThrowIfNull(branches);
        var tasks = new Task<T>[branches.Length];
        var race = flow.Race([
            .. branches.Select(Func<Task> (branch, index) => () => tasks[index] = branch()),
        ]);
        return await tasks[await TurnScheduler.ContinueInline(race)];
    }
}
