using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Runs operations in the <see cref="HostQueue"/> for a guest that continues meanwhile.</summary>
internal static class AsyncOperations
{
    /// <summary>Runs an operation in its turn.</summary>
    /// <param name="guest">The invocation.</param>
    /// <param name="argumentBytes">Size of the arguments that the operation has copied.</param>
    /// <param name="operation">
    /// Can run on any thread while the guest runs, so it must not use the guest's memory or states.
    /// </param>
    /// <param name="ct">Skips the operation if its turn has not come.</param>
    internal static async HostTask<T> RunAsync<T>(
        GuestContext guest,
        long argumentBytes,
        Func<HostQueue.Turn, ValueTask<T>> operation,
        CancellationToken ct
    )
    {
        // Any read can open a blob, and only the guest's thread may create a state.
        guest.States.Get<GuestBlobs>();
        var turn = HostQueue.Add(guest, argumentBytes);
        try
        {
            return await HostCalls.Of(guest).Track(RunInTurnAsync());
        }
        finally
        {
            turn.Release();
        }

        async Task<T> RunInTurnAsync()
        {
            try
            {
                await turn.Previous;
                ct.ThrowIfCancellationRequested();
                guest.ThrowIfInterrupted();
                return await operation(turn);
            }
            finally
            {
                turn.End();
            }
        }
    }

    /// <summary>Starts a call in its turn. The call runs at the same time as later operations.</summary>
    internal static async HostTask<InvocationResult> CallAsync(
        GuestContext guest,
        string function,
        byte[] payload,
        string? idempotencyKey,
        string? partitionKey,
        CancellationToken ct
    )
    {
        var address = GuestCalls.AddressOf(guest, function);
        var textBytes =
            2L * (function.Length + (idempotencyKey?.Length ?? 0) + (partitionKey?.Length ?? 0));
        var result = await RunAsync(guest, payload.Length + textBytes, StartAsync, ct);
        if (!result.IsCompleted)
        {
            guest.ThrowIfInterrupted();
        }

        // A recorded call must not return at once, or a rerun could start its calls in another order.
        var started = new HostTask<bool>();
        EventLoop.Current.Post(() => started.SetResult(true));
        await started;
        return result;

        async ValueTask<InvocationResult> StartAsync(HostQueue.Turn turn)
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(guest.Cancellation);

            // The callbacks of the called function must not run in the guest's loop.
            await using var cancelling = ct.UnsafeRegister(state => _ = ending.CancelAsync(), null);

            // Otherwise the host would wait for this before it numbers the call, and the order could change.
            await ((guest.Host as INodeHost)?.ConfirmAsync(ending.Token) ?? default);
            guest.Call.BlocksForCall = false;
            var calling = guest.Host.CallAsync(
                address,
                Payload.From(payload),
                idempotencyKey,
                partitionKey,
                ending.Token
            );
            if (MayOverlap(guest.Call, address))
            {
                turn.End();
            }

            var response = await calling;
            turn.HoldResult(response.Body.Length);
            return response;
        }
    }

    // Calls within an app share their caller's slot, so a recursion could multiply the app's concurrency.
    private static bool MayOverlap(Invocation caller, FunctionAddress callee) =>
        callee.App != caller.Address.App
        || caller.App?.Manifest.Confinement is not { HasLoops: false };
}
