using System.Diagnostics.CodeAnalysis;
using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Wasm.Engine;

/// <summary>Bounds the guests that wait without a thread, and their use of the pool. Thread-safe.</summary>
/// <remarks>The number of guest threads bounds all other guests.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class WaitingSlots(int instancesMax, PoolPlan plan)
{
    /// <summary>Maximum number of the pool's slots that such guests take while there is other room.</summary>
    internal const int PooledMax = 64;

    /// <summary>Number of invocations of an app that do not wait for a slot.</summary>
    internal const int UnqueuedPerApp = 8;

    private readonly SemaphoreSlim _slots = new(instancesMax);
    private readonly Lock _lock = new();
    private int _pooled;
    private int _unpooled;

    /// <summary>Waits for a slot. Returns null, or the result of a call that did not get a slot.</summary>
    internal async ValueTask<InvocationResult?> EnterAsync(
        Invocation call,
        TimeProvider time,
        CancellationToken ct
    )
    {
        if (_slots.Wait(0, CancellationToken.None))
        {
            return null;
        }

        using var bound = WaitCancellation.Of(call.Deadline, time, ct);
        try
        {
            await _slots.WaitAsync(bound.Token);
            return null;
        }
        catch (OperationCanceledException)
        {
            return InvocationResult.Fail(
                ct.IsCancellationRequested
                    ? InvocationStatus.Cancelled
                    : InvocationStatus.Overloaded,
                $"{call.Address} did not get an instance, because waiting guests hold them. Try again "
                    + "later, or raise WasmInstancesMax."
            );
        }
    }

    internal void Exit() => _slots.Release();

    /// <summary>Counts the memories of an invocation. Returns whether they belong into the pool.</summary>
    /// <remarks>A slot keeps memory after its use, and each memory outside the pool takes mappings.</remarks>
    internal bool Place(int memories)
    {
        lock (_lock)
        {
            var isPooled =
                !plan.IsPooled
                || _pooled + memories <= Math.Min(PooledMax, plan.Slots / 4)
                || _unpooled + memories > instancesMax;
            CountOf(isPooled) += memories;
            return isPooled;
        }
    }

    internal void Remove(int memories, bool isPooled)
    {
        lock (_lock)
        {
            CountOf(isPooled) -= memories;
        }
    }

    private ref int CountOf(bool isPooled) => ref isPooled ? ref _pooled : ref _unpooled;
}
