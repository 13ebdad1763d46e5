using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>Limits the responses that are kept for jobs and for the repetition of calls.</summary>
internal static class StoredResults
{
    /// <summary>Returns an error if a response is too large to be stored. Otherwise null.</summary>
    public static InvocationResult? Validate(
        FunctionAddress function,
        in InvocationResult result,
        KvLimits limits
    ) =>
        result.Body.Length > limits.ResultBytesMax
            ? InvocationResult.Fail(
                InvocationStatus.TooLarge,
                $"The response of '{function}' has {result.Body.Length} bytes, but a job or an idempotency "
                    + $"key stores at most {limits.ResultBytesMax}. Write a blob, and return its key."
            )
            : null;

    /// <summary>Returns the maximum size of a further response in the memory of a run.</summary>
    public static long RoomAfter(long usedBytes) =>
        Math.Max(TransactionLimits.BytesMax - usedBytes, TransactionLimits.SmallResultBytes);
}
