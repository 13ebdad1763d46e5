namespace Waverless.Concurrency;

/// <summary>Detects that a long operation has stopped making progress. Thread-safe.</summary>
internal sealed class ProgressWatch(TimeProvider time)
{
    private long _last = time.GetTimestamp();

    /// <summary>Records progress.</summary>
    public void Advance() => Volatile.Write(ref _last, time.GetTimestamp());

    /// <summary>
    /// Waits until a task has completed. Returns false if there was no progress for
    /// <paramref name="timeout"/> during the wait.
    /// </summary>
    /// <exception cref="Exception">The task has failed, or the token was cancelled.</exception>
    public async Task<bool> WaitAsync(Task task, TimeSpan timeout, CancellationToken ct)
    {
        var left = timeout;
        while (left > TimeSpan.Zero)
        {
            try
            {
                await task.WithinAsync(left, time, ct);
                return true;
            }
            catch (TimeoutException) when (!task.IsFaulted)
            {
                left = timeout - time.GetElapsedTime(Volatile.Read(ref _last));
            }
        }

        return false;
    }

    /// <summary>
    /// Runs an operation, and cancels it if there is no progress for <paramref name="timeout"/>. Does
    /// not wait for a cancelled operation to end.
    /// </summary>
    /// <exception cref="TimeoutException">There was no progress.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public async Task<T> RunAsync<T>(
        Func<CancellationToken, Task<T>> operation,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var stalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = RunUntilAsync(operation, stalled.Task, ct);

        // The caller gets the timeout or the cancellation in place of a later failure.
        running.OnFailure(static _ => { });
        if (await WaitAsync(running, timeout, ct))
        {
            return await running;
        }

        stalled.SetResult();
        throw new TimeoutException($"There was no progress for {timeout.TotalSeconds:0} s.");
    }

    /// <summary>
    /// Runs an operation and cancels it when <paramref name="stalled"/> completes. The cancellation
    /// runs here and not in the caller, because its callbacks can block.
    /// </summary>
    private static async Task<T> RunUntilAsync<T>(
        Func<CancellationToken, Task<T>> operation,
        Task stalled,
        CancellationToken ct
    )
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var running = operation(cancel.Token);
        if (!running.IsCompleted)
        {
            var first = new TaskCompletionSource();
            running.GetAwaiter().UnsafeOnCompleted(() => first.TrySetResult());
            stalled.GetAwaiter().UnsafeOnCompleted(() => first.TrySetResult());
            await first.Task;
            if (!running.IsCompleted)
            {
                cancel.Cancel();
            }
        }

        return await running;
    }
}
