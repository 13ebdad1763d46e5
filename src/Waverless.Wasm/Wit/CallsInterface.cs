using Waverless.Invocations;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/calls</c> and its asynchronous form.</summary>
internal static class CallsInterface
{
    private const string Signature =
        "(target: string, payload: list<u8>, options: option<call-options>) -> result<response, failure>";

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
        wit.Function("call", Signature, Fallible.Function(Call));
    }

    internal static void DeclareAsync(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "failure");
        wit.Use(PlatformWorld.Calls, "call-options", "response");
        wit.AsyncFunction("call", $"async {Signature}", Fallible.AsyncFunction(StartCall));
    }

    private static WitValue Call(GuestContext guest, ReadOnlySpan<WitValue> arguments) =>
        ToValue(
            GuestCalls.Call(
                guest,
                arguments[0].ToText(),
                arguments[1].Span,
                idempotencyKey: arguments[2].OptionAt(0).TextOrNull(),
                partitionKey: arguments[2].OptionAt(1).TextOrNull()
            )
        );

    private static HostTask<WitValue> StartCall(
        GuestContext guest,
        ReadOnlySpan<WitValue> arguments,
        CancellationToken ct
    )
    {
        return ToValueAsync(
            AsyncOperations.CallAsync(
                guest,
                arguments[0].ToText(),
                arguments[1].Span.ToArray(),
                idempotencyKey: arguments[2].OptionAt(0).TextOrNull(),
                partitionKey: arguments[2].OptionAt(1).TextOrNull(),
                ct
            )
        );

        static async HostTask<WitValue> ToValueAsync(HostTask<InvocationResult> call) =>
            ToValue(await call);
    }

    private static WitValue ToValue(in InvocationResult result) =>
        result.IsCompleted
            ? WitValue.Record(
                WitValue.Bytes(result.Body),
                result.HttpStatus,
                WitValue.Option(result.ContentType),
                PlatformValues.Pairs(result.HttpHeaders)
            )
            : throw new PlatformException(GuestCalls.FailureOf(result));
}
