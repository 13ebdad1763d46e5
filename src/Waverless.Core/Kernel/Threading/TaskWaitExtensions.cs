namespace Waverless.Concurrency;

/// <summary>
/// Waits for tasks with a timeout or a cancellation token, and continues on the caller's scheduler.
/// <c>Task.WaitAsync</c> continues on the thread pool, which would make simulations
/// non-deterministic.
/// </summary>
internal static class TaskWaitExtensions
{
    /// <summary>Waits until the task has completed or the token is cancelled.</summary>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled during the wait.
    /// </exception>
    public static Task OrCancelledAsync(this Task task, CancellationToken ct) =>
        task.IsCompleted || !ct.CanBeCanceled ? task : WaitCoreAsync(task, ct);

    /// <inheritdoc cref="OrCancelledAsync(Task, CancellationToken)"/>
    public static async Task<T> OrCancelledAsync<T>(this Task<T> task, CancellationToken ct)
    {
        await OrCancelledAsync((Task)task, ct);
        return await task;
    }

    /// <summary>
    /// Waits until the task has completed, the timeout has elapsed or the token is cancelled.
    /// </summary>
    /// <exception cref="TimeoutException">The timeout elapsed during the wait.</exception>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled during the wait.
    /// </exception>
    public static async Task WithinAsync(
        this Task task,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken ct = default
    )
    {
        if (!task.IsCompleted)
        {
            var first = CreateSignal(task);
            await using var timer = time.CreateTimer(
                static state =>
                    ((TaskCompletionSource)state!).TrySetException(new TimeoutException()),
                first,
                timeout,
                Timeout.InfiniteTimeSpan
            );
            await WaitForSignalAsync(first, ct);
        }

        await task;
    }

    /// <summary>
    /// Waits like <see cref="WithinAsync"/>, but throws nothing. Returns whether the task has ended, and
    /// leaves no timer behind.
    /// </summary>
    public static async Task<bool> EndsWithinAsync(
        this Task task,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken ct = default
    )
    {
        if (!task.IsCompleted)
        {
            // A delay that its token cancels would continue on the thread pool.
            var stopped = new TaskCompletionSource();
            using var ended = new CancellationTokenSource();
            using var registration = ct.UnsafeRegister(
                static state => ((TaskCompletionSource)state!).TrySetResult(),
                stopped
            );
            await Task.WhenAny(task, Task.Delay(timeout, time, ended.Token), stopped.Task);
            ended.Cancel();
        }

        return task.IsCompleted;
    }

    /// <summary>Starts all tasks, and waits until all have ended, also if one of them fails.</summary>
    public static async Task<T[]> AllEndedAsync<T>(this IEnumerable<Task<T>> tasks)
    {
        var started = tasks.ToList();
        foreach (Task task in started)
        {
            await task.ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext
                    | ConfigureAwaitOptions.SuppressThrowing
            );
        }

        var results = new T[started.Count];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = await started[i];
        }

        return results;
    }

    private static async Task WaitCoreAsync(Task task, CancellationToken ct)
    {
        await WaitForSignalAsync(CreateSignal(task), ct);
        await task;
    }

    private static TaskCompletionSource CreateSignal(Task task)
    {
        // Do not set RunContinuationsAsynchronously. As with Task.WaitAsync, a cancelled wait must
        // end before other code reacts to the cancellation. If the task completes first, the wait
        // still resumes on the caller's scheduler, because the awaiter below runs its callback on
        // that scheduler.
        var first = new TaskCompletionSource();
        task.GetAwaiter().UnsafeOnCompleted(() => first.TrySetResult());
        return first;
    }

    private static async Task WaitForSignalAsync(TaskCompletionSource first, CancellationToken ct)
    {
        await using var registration = ct.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token),
            first
        );
        await first.Task;
    }
}
