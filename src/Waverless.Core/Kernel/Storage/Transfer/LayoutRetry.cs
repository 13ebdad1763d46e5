using Waverless.Apps;

namespace Waverless.Kv.Transfer;

/// <summary>Repeats the operations of host code whose reads were routed by a replaced layout.</summary>
internal static class LayoutRetry
{
    /// <summary>Runs an operation until no <see cref="PartitionFence"/> rejects its reads.</summary>
    /// <param name="gate">Gate of an app whose layout is changing. Null for a single run.</param>
    /// <param name="state">Argument of the operation.</param>
    /// <param name="operation">Waits for the gate, selects its partitions, and reads.</param>
    public static ValueTask<T> RepeatAsync<TState, T>(
        this LayoutGate? gate,
        TState state,
        Func<TState, ValueTask<T>> operation
    ) => gate is null ? operation(state) : RepeatUntilTimeoutAsync(gate, state, operation);

    private static async ValueTask<T> RepeatUntilTimeoutAsync<TState, T>(
        LayoutGate gate,
        TState state,
        Func<TState, ValueTask<T>> operation
    )
    {
        long? since = null;
        while (true)
        {
            try
            {
                return await operation(state);
            }
            catch (StorageException failure) when (failure.Code == FailureCode.Repartitioned)
            {
                if (!await gate.TryDelayAsync(since ??= gate.Time!.GetTimestamp()))
                {
                    throw;
                }
            }
        }
    }
}
