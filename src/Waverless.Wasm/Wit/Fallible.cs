using Waverless.Invocations;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Adds a write to a batch, and returns the function's value.</summary>
internal delegate WitValue WitWrite(GuestBatch batch, ReadOnlySpan<WitValue> arguments);

/// <summary>Turns the values and exceptions of functions into results of WIT.</summary>
internal static class Fallible
{
    internal static WitCall Function(WitCall body)
    {
        var method = Method<object?>((guest, _, arguments) => body(guest, arguments));
        return (guest, arguments) => method(guest, null, arguments);
    }

    internal static WitMethod<T> Method<T>(WitMethod<T> body) =>
        (guest, self, arguments) =>
        {
            try
            {
                return WitValue.Ok(body(guest, self, arguments));
            }
            catch (Exception e) when (PlatformFailure.From(e) is { } failure)
            {
                GuestFailures.Of(guest).Record(ToRecorded(failure));
                return WitValue.Error(TypesInterface.ToValue(failure));
            }
        };

    internal static WitAsyncCall AsyncFunction(WitAsyncCall body) =>
        (guest, arguments, ct) =>
        {
            try
            {
                return ConcludeAsync(guest, body(guest, arguments, ct), ct);
            }
            catch (Exception e) when (PlatformFailure.From(e) is { } failure)
            {
                return ToError(guest, failure);
            }
        };

    /// <summary>Wraps a function whose last parameter is an optional batch.</summary>
    internal static WitCall Write(WitWrite body) =>
        Function((guest, arguments) => Write(guest, arguments, body));

    internal static WitValue Write(
        GuestContext guest,
        ReadOnlySpan<WitValue> arguments,
        WitWrite body
    )
    {
        if (arguments[^1].IsSome)
        {
            return AddTo(arguments[^1].Payload.As<GuestBatch>(), arguments, body);
        }

        var single = GuestBatch.Single(guest);
        var result = body(single, arguments);
        single.CommitSingle();
        return result;
    }

    /// <summary>Adds to a batch. After a failure, the batch cannot commit.</summary>
    internal static WitValue AddTo(
        GuestBatch batch,
        ReadOnlySpan<WitValue> arguments,
        WitWrite body
    )
    {
        try
        {
            return body(batch, arguments);
        }
        catch (Exception e) when (PlatformFailure.From(e) is { } failure)
        {
            batch.Failure ??= failure;
            throw;
        }
    }

    private static async HostTask<WitValue> ConcludeAsync(
        GuestContext guest,
        HostTask<WitValue> call,
        CancellationToken ct
    )
    {
        try
        {
            return WitValue.Ok(await call);
        }
        catch (Exception e) when (PlatformFailure.From(e) is { } failure)
        {
            ct.ThrowIfCancellationRequested();
            return ToError(guest, failure);
        }
    }

    private static WitValue ToError(GuestContext guest, PlatformFailure failure)
    {
        GuestFailures.Of(guest).RecordConcurrent(ToRecorded(failure));
        return WitValue.Error(TypesInterface.ToValue(failure));
    }

    // A component may reject its own payload with the words of the function that checked it.
    private static PlatformFailure ToRecorded(PlatformFailure failure) =>
        failure.Status == InvocationStatus.BadPayload
            ? failure with
            {
                IsOfDependency = false,
            }
            : failure;
}
