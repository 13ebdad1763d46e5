using Waverless.Invocations;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Api;

/// <summary>Gives the errors of the component API, which are only text, the statuses of a module.</summary>
internal sealed class ApiFailures
{
    private const string GuardPrefix = "waverless-guard-";
    private const string TrapPrefix = "wasm trap: ";

    // Wasmtime's messages, in the order of the trap codes.
    private static readonly string[] Traps =
    [
        "call stack exhausted",
        "out of bounds memory access",
        "unaligned atomic",
        "undefined element: out of bounds table access",
        "uninitialized element",
        "indirect call type mismatch",
        "integer overflow",
        "integer divide by zero",
        "invalid conversion to integer",
        "wasm `unreachable` instruction executed",
        "interrupt",
        "all fuel consumed by WebAssembly",
        "atomic wait on non-shared memory",
        "null reference",
        "out of bounds array access",
        "allocation size too large",
        "cast failure",
    ];

    private readonly List<Func<GuestContext, Exception>> _guards = [];

    /// <summary>Returns the name for a function whose trap stands for a failure.</summary>
    internal string AddGuard(Func<GuestContext, Exception> failure)
    {
        _guards.Add(failure);
        return $"{GuardPrefix}{_guards.Count - 1}";
    }

    /// <summary>Frees an error, and records its reason if no trap code describes the error.</summary>
    internal NativeFailure Take(GuestContext guest, nint error, bool isOfCall)
    {
        var failure = NativeFailure.Take(error, trap: 0);
        var cause = failure.Cause;
        var code = Array.FindIndex(Traps, trap => cause == TrapPrefix + trap);
        if (
            code == (int)TrapCode.UnreachableCodeReached
            && failure.Message.Split(GuardPrefix, 2) is [_, var rest]
            && uint.TryParse(rest.Split('\n')[0], out var guard)
            && guard < _guards.Count
        )
        {
            guest.Fail(_guards[(int)guard](guest));
        }
        else if (InvocationOutcome.IsHeapFull((TrapCode)code, cause))
        {
            guest.Fail(ApiComponent.OutOfMemory(guest));
        }
        else if (
            code < 0
            && (isOfCall || cause.StartsWith(TrapPrefix, StringComparison.Ordinal))
            && !InvocationOutcome.IsUncaught(cause)
        )
        {
            cause = cause.Contains("fuel", StringComparison.Ordinal)
                ? "one call passes too much data to the host; pass the data in parts of 2 MiB or less"
                : cause.Replace(TrapPrefix, "", StringComparison.Ordinal);
            guest.Fail(
                new GuestFaultException(
                    InvocationStatus.Trapped,
                    $"{guest.Call.Address} trapped: {cause}."
                )
            );
        }

        return code < 0 ? failure : failure with { Code = (TrapCode)code };
    }
}
