using Microsoft.Extensions.Logging;
using Waverless.Invocations;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Loading;

/// <summary>Creates the result of an invocation after its guest has ended.</summary>
internal static class InvocationOutcome
{
    // Wasmtime's C API reports an exhausted instance pool only through its error message. A test
    // checks that the message has not changed.
    private const string PoolExhausted = "maximum concurrent";

    private const int MemoryHeadroomDivisor = 4;

    // EX_TEMPFAIL in sysexits.h.
    private const int TemporaryFailure = 75;
    private const string RetryAfter = "Retry-After:";

    internal static InvocationResult Of(
        GuestContext guest,
        in GuestInstance instance,
        FunctionBinding function,
        in NativeFailure failure
    )
    {
        if (GuestFailures.FindRetry(guest) is { } retry)
        {
            return retry;
        }

        if (guest.ExitCode == 0)
        {
            return GuestResponse.Complete(guest);
        }

        if (
            guest.ExitCode == TemporaryFailure
            && guest.Output.ResultExcerpt is var output
            && output.StartsWith(RetryAfter, StringComparison.OrdinalIgnoreCase)
        )
        {
            var value = output[RetryAfter.Length..].Split('\n')[0];
            return Throttle.Parse(value, guest.App.Time.GetUtcNow()).ToResult();
        }

        if (guest.TryGetFailure(out var status, out var message))
        {
            return guest.ExitCode is null
                ? InvocationResult.Fail(status, message)
                : Exited(guest, message, instance.MemoryLength, function.MemoryBytesMax);
        }

        var address = guest.Call.Address;
        if (failure.Code == TrapCode.StackOverflow)
        {
            return InvocationResult.Fail(
                InvocationStatus.StackExhausted,
                $"{address} exceeded its stack of {guest.App.StackBytesMax} bytes."
            );
        }

        if (failure.Code == TrapCode.None)
        {
            return failure.Message.Contains(PoolExhausted, StringComparison.Ordinal)
                ? InvocationResult.Fail(
                    InvocationStatus.Overloaded,
                    $"There is no free instance slot for {address}: {failure.Cause}"
                )
                : InvocationResult.Fail(
                    InvocationStatus.Failed,
                    $"{address} could not run: {failure.Cause}"
                );
        }

        guest.Host.Log(LogLevel.Error, failure.Message);
        return Trapped(guest, failure, instance.MemoryLength, function.MemoryBytesMax);
    }

    /// <summary>
    /// Creates the result of a guest that exited with an error code. Runtimes such as Go's print
    /// the reason to standard error first.
    /// </summary>
    private static InvocationResult Exited(GuestContext guest, string message, long used, long most)
    {
        var said = guest.Output.LastErrors;
        var isExhausted =
            IsExhausted(used, most)
            && said?.Contains("memory", StringComparison.OrdinalIgnoreCase) == true;
        return InvocationResult.Fail(
            isExhausted ? InvocationStatus.OutOfMemory : InvocationStatus.Failed,
            message
                + (isExhausted ? $" {DescribeMemory(used, most)}" : "")
                + (said is null ? "" : $" Standard error: {said}")
        );
    }

    private static bool IsExhausted(long used, long most) =>
        used >= most - (most / MemoryHeadroomDivisor);

    private static string DescribeMemory(long used, long most) =>
        $"The function's memory had grown to {used} of {most} bytes (limits: memory).";

    /// <summary>
    /// Creates the result of a guest that trapped. WebAssembly has no out-of-memory trap code: a
    /// guest usually aborts itself when its memory cannot grow. A trap therefore counts as out of
    /// memory if the guest's memory is almost full.
    /// </summary>
    private static InvocationResult Trapped(
        GuestContext guest,
        in NativeFailure failure,
        long used,
        long most
    )
    {
        var isExhausted = IsExhausted(used, most);
        var words = guest.Output.ResultExcerpt;
        var said = words.Length == 0 ? "" : $" Output: {words}";
        said += guest.Output.LastErrors is { } errors ? $" Standard error: {errors}" : "";
        return InvocationResult.Fail(
            isExhausted ? InvocationStatus.OutOfMemory : InvocationStatus.Trapped,
            $"{guest.Call.Address} trapped: {failure.Cause}. {DescribeMemory(used, most)}{said}"
        ) with
        {
            StackTrace = failure.Message,
        };
    }
}
