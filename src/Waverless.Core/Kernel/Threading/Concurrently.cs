namespace Waverless.Concurrency;

/// <summary>Runs several operations at the same time on the caller's scheduler.</summary>
internal static class Concurrently
{
    /// <summary>Maximum number of operations in progress.</summary>
    public const int OperationsMax = 16;

    /// <summary>
    /// Runs an operation for each item. After a failure, waits for the started operations and throws.
    /// </summary>
    public static async ValueTask ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> operation)
    {
        var running = new Queue<Task>();
        try
        {
            foreach (var item in items)
            {
                if (running.Count == OperationsMax)
                {
                    await running.Dequeue();
                }

                running.Enqueue(operation(item));
            }

            while (running.TryDequeue(out var task))
            {
                await task;
            }
        }
        finally
        {
            foreach (var task in running)
            {
                await task.ConfigureAwait(
                    ConfigureAwaitOptions.ContinueOnCapturedContext
                        | ConfigureAwaitOptions.SuppressThrowing
                );
            }
        }
    }
}
