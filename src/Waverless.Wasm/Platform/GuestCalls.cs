using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Calls other functions for a guest.</summary>
internal sealed class GuestCalls : IGuestState
{
    /// <summary>The result of the latest call. Null if there is none, or if the call was refused.</summary>
    internal InvocationResult? Latest { get; private set; }

    internal static InvocationResult Call(
        GuestContext guest,
        string function,
        ReadOnlySpan<byte> payload,
        string? idempotencyKey,
        string? partitionKey
    )
    {
        var calls = guest.States.Get<GuestCalls>();
        calls.Latest = null;
        var address = AddressOf(guest, function);
        var host = HostQueue.Enter(guest);
        guest.Call.BlocksForCall = true;

        // The payload is copied, because a function that has timed out can still be reading it.
        var result = HostWait.For(
            guest,
            host.CallAsync(
                address,
                Payload.From(payload.ToArray()),
                idempotencyKey,
                partitionKey,
                guest.Cancellation
            )
        );
        if (!result.IsCompleted)
        {
            guest.ThrowIfInterrupted();
        }

        calls.Latest = result;
        return result;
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
        var address = AddressOf(guest, function);
        var textBytes =
            2L * (function.Length + (idempotencyKey?.Length ?? 0) + (partitionKey?.Length ?? 0));
        var result = await HostQueue.RunAsync(guest, payload.Length + textBytes, RunAsync, ct);
        if (!result.IsCompleted)
        {
            guest.ThrowIfInterrupted();
        }

        // A recorded call must not return at once, or a rerun could start its calls in another order.
        var started = new HostTask<bool>();
        EventLoop.Current.Post(() => started.SetResult(true));
        await started;
        return result;

        async ValueTask<InvocationResult> RunAsync(HostQueue.Turn turn)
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

    internal static PlatformFailure FailureOf(in InvocationResult result) =>
        new(result.Status, result.Error ?? $"The call ended with {result.Status}.")
        {
            Throttle = result.Throttle,
            IsOfDependency = true,
        };

    public void Clear() => Latest = null;

    // Calls within an app share their caller's slot, so a recursion could multiply the app's concurrency.
    private static bool MayOverlap(Invocation caller, FunctionAddress callee) =>
        callee.App != caller.Address.App
        || caller.App?.Manifest.Confinement is not { HasLoops: false };

    private static FunctionAddress AddressOf(GuestContext guest, string function)
    {
        if (FunctionAddress.TryParse(function, out var address))
        {
            return address;
        }

        return NameRules.RefuseFunction(function) is null
            ? new(guest.Call.Address.App, function)
            : throw PlatformException.InvalidArgument(
                $"'{function}' is not a function; expected 'app/function', or a name in the same app."
            );
    }
}
