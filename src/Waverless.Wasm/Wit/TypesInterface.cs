using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/types</c>.</summary>
internal static class TypesInterface
{
    // In the order of the cases of 'error-code'.
    private static readonly PlatformError[] Errors =
    [
        .. Enumerable
            .Range(1, (int)InvocationStatus.Throttled)
            .Select(status => (PlatformError)(-status)),
        PlatformError.ConditionFailed,
        PlatformError.InvalidArgument,
        PlatformError.InvalidState,
    ];

    internal static void Declare(WitInterface wit)
    {
        wit.Type(
            "error-code",
            "enum { not-found, not-callable, bad-payload, payload-too-large, queue-full, "
                + "overloaded, unavailable, timed-out, cancelled, failed, trapped, stack-exhausted, "
                + "out-of-memory, permission-denied, too-large, conflict, idempotency-key-refused, "
                + "idempotency-key-reused, idempotency-key-busy, storage-full, storage-failed, "
                + "too-many-reads, lock-lost, diverged, quota-exceeded, node-lost, deadlock, throttled, "
                + "condition-failed, invalid-argument, invalid-state }"
        );
        wit.Type(
            "failure",
            "record { code: error-code, message: string, retry-after: option<u64> }"
        );
        wit.Type("priority", "enum { low, normal, high }");
        wit.Type(
            "trigger",
            "enum { host, http, call, key-set, key-deleted, message, timer, key-expired }"
        );
        wit.Type("key-change", "record { key: list<u8>, revision: u64, value: option<list<u8>> }");
        wit.Type("timer-firing", "record { name: string, scheduled: u64, missed: u32 }");
        wit.Type(
            "event",
            "record { id: string, trigger: trigger, attempt: u32, payload: list<u8>, change: "
                + "option<key-change>, timer: option<timer-firing> }"
        );
    }

    internal static WitValue ToValue(PlatformFailure failure) =>
        WitValue.Record(
            WitValue.Variant(
                Array.IndexOf(Errors, failure.Error) is >= 0 and var index
                    ? index
                    : (int)InvocationStatus.Failed - 1
            ),
            failure.Message,
            failure.Throttle is { } throttle ? WitValue.Some(throttle.DelayMs) : WitValue.None
        );

    internal static InvocationResult ToResult(GuestContext guest, WitValue failure) =>
        GuestFailures
            .Of(guest)
            .ToResult(
                Errors[failure[0].Case],
                GuestArguments.Excerpt(failure[1].Span),
                failure[2].NumberOrNull() ?? 0
            );

    internal static WitValue ToValue(FunctionEvent item) =>
        WitValue.Record(
            item.Id.ToString(),
            WitValue.Variant((int)item.Kind.ToTrigger()),
            item.Attempt,
            WitValue.Bytes(item.Payload),
            item.Key is { } key
                ? WitValue.Some(
                    WitValue.Record(
                        WitValue.Bytes(key.Utf8),
                        item.Revision,
                        PlatformValues.Option(BlobValues.AtEvent(item.Value))
                    )
                )
                : WitValue.None,
            TimerFiring.Of(item) is { } timer
                ? WitValue.Some(
                    WitValue.Record(
                        timer.Name,
                        timer.Scheduled.ToUnixTimeMilliseconds(),
                        timer.Missed
                    )
                )
                : WitValue.None
        );
}
