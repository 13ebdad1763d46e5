using System.Diagnostics.CodeAnalysis;
using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Wasm.Engine;

/// <summary>Keeps a part of the instances free of guests that wait without a thread. Thread-safe.</summary>
/// <remarks>The number of guest threads bounds all other guests.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class WaitingSlots(int instancesMax)
{
    /// <summary>Maximum number of instances that are kept free. At most a quarter of them are.</summary>
    internal const int ReservedMax = 256;

    /// <summary>Number of invocations of an app that can use the free instances.</summary>
    internal const int ReservedPerApp = 8;

    private readonly SemaphoreSlim _slots = new(
        instancesMax - Math.Min(instancesMax / 4, ReservedMax)
    );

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
}
