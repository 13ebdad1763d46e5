using Waverless.Apps;
using Waverless.Invocations;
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

    internal static PlatformFailure FailureOf(in InvocationResult result) =>
        new(result.Status, result.Error ?? $"The call ended with {result.Status}.")
        {
            Throttle = result.Throttle,
            IsOfDependency = true,
        };

    public void Clear() => Latest = null;

    internal static FunctionAddress AddressOf(GuestContext guest, string function)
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
