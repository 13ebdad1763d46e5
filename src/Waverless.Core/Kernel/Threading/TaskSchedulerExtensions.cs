namespace Waverless.Concurrency;

internal static class TaskSchedulerExtensions
{
    /// <summary>
    /// Starts background work that does not inherit the caller's execution context, such as the
    /// current activity.
    /// </summary>
    public static void StartDetached(
        this TaskScheduler scheduler,
        Func<Task> work,
        TaskCreationOptions options = default
    )
    {
        if (ExecutionContext.IsFlowSuppressed())
        {
            scheduler.Start(work, options);
            return;
        }

        using (ExecutionContext.SuppressFlow())
        {
            scheduler.Start(work, options);
        }
    }

    private static void Start(
        this TaskScheduler scheduler,
        Func<Task> work,
        TaskCreationOptions options
    ) =>
        _ = Task.Factory.StartNew(
            work,
            CancellationToken.None,
            TaskCreationOptions.DenyChildAttach | options,
            scheduler
        );
}
