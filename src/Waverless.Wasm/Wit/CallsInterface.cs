using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/calls</c>.</summary>
internal static class CallsInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "failure");
        wit.Type(
            "call-options",
            "record { idempotency-key: option<string>, partition-key: option<string> }"
        );
        wit.Type(
            "response",
            "record { body: list<u8>, status: u16, content-type: option<string>, headers: "
                + "list<tuple<string, string>> }"
        );
        wit.Function(
            "call",
            "(target: string, payload: list<u8>, options: option<call-options>) -> result<response,"
                + " failure>",
            Fallible.Function(Call)
        );
    }

    private static WitValue Call(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        var result = GuestCalls.Call(
            guest,
            arguments[0].ToText(),
            arguments[1].Span,
            idempotencyKey: arguments[2].OptionAt(0).TextOrNull(),
            partitionKey: arguments[2].OptionAt(1).TextOrNull()
        );
        return result.IsCompleted
            ? WitValue.Record(
                WitValue.Bytes(result.Body),
                result.HttpStatus,
                WitValue.Option(result.ContentType),
                PlatformValues.Pairs(result.HttpHeaders)
            )
            : throw new PlatformException(GuestCalls.FailureOf(result));
    }
}
