using Microsoft.Extensions.Logging;

namespace Waverless.Concurrency;

/// <summary>Observes tasks that no code awaits. A cancelled task does not count as failed.</summary>
internal static class DetachedTasks
{
    /// <summary>Calls <paramref name="failed"/> if the task fails. The callback must not throw.</summary>
    public static void OnFailure(this Task task, Action<Exception> failed) =>
        _ = ObserveAsync(task, failed);

    /// <summary>
    /// Logs the exception if the task fails. For components that have no access to the node's
    /// <see cref="BackgroundHealth"/>.
    /// </summary>
    public static void LogFailure(this Task task, ILogger logger, string purpose) =>
        task.OnFailure(failure => BackgroundHealth.LogCrash(logger, purpose, failure));

    private static async Task ObserveAsync(Task task, Action<Exception> failed)
    {
        CallerContext.Leave();
        try
        {
            await task;
        }
        catch (OperationCanceledException)
        {
            // The component that started the task is stopping.
        }
        catch (Exception failure)
        {
            failed(failure);
        }
    }
}
