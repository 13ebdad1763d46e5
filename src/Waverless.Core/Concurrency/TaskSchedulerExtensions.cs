namespace Waverless.Concurrency;

internal static class TaskSchedulerExtensions
{
    /// <summary>
    /// Starts background work that does not inherit the caller's execution context, such as the
    /// current activity.
    /// </summary>
    public static void StartDetached(this TaskScheduler scheduler, Func<Task> work)
    {
        if (ExecutionContext.IsFlowSuppressed())
        {
            scheduler.Start(work);
            return;
        }

        using (ExecutionContext.SuppressFlow())
        {
            scheduler.Start(work);
        }
    }

    private static void Start(this TaskScheduler scheduler, Func<Task> work) =>
        _ = Task
            .Factory.StartNew(
                work,
                CancellationToken.None,
                TaskCreationOptions.DenyChildAttach,
                scheduler
            )
            .Unwrap();
}
