using Waverless.Invocations;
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
                // A component may reject its own payload with the words of the function that checked it.
                var isRejection = failure.Status == InvocationStatus.BadPayload;
                GuestFailures
                    .Of(guest)
                    .Record(isRejection ? failure with { IsOfDependency = false } : failure);
                return WitValue.Error(TypesInterface.ToValue(failure));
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
}
