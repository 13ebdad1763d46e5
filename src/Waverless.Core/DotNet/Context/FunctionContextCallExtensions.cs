using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>Extension methods for calling other functions.</summary>
public static class FunctionContextCallExtensions
{
    /// <summary>
    /// Calls another function and waits for its response, like
    /// <see cref="FunctionContext.CallAsync(FunctionAddress, Payload, string?)"/>.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">
    /// Address (<c>app/function</c>) of a function that declares <c>rpc</c>.
    /// </param>
    /// <param name="payload">Input of the called function.</param>
    /// <param name="idempotencyKey">
    /// Key that prevents repeated calls. If the same app calls the same function again with the
    /// same key, the function does not run again, and the call returns the first response. Null to
    /// run every call.
    /// </param>
    /// <returns>
    /// The result of the call. A failure of the called function is reported in the result.
    /// </returns>
    /// <exception cref="FormatException">
    /// <paramref name="function"/> does not have the form <c>app/function</c>.
    /// </exception>
    /// <exception cref="InvocationRefusedException">The call is not allowed.</exception>
    public static ValueTask<InvocationResult> CallAsync(
        this FunctionContext context,
        string function,
        Payload payload = default,
        string? idempotencyKey = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.CallAsync(FunctionAddress.Parse(function), payload, idempotencyKey);
    }

    /// <summary>Calls a function with another partition key, and waits for its response.</summary>
    /// <param name="context">Context of the calling function.</param>
    /// <param name="partitionKey">Partition key of the called function.</param>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="payload">Input of the called function.</param>
    /// <param name="idempotencyKey">Key that prevents duplicate calls. Null to run every call.</param>
    /// <returns>The result of the call. A failure of the called function is reported in the result.</returns>
    public static ValueTask<InvocationResult> CallInPartitionAsync(
        this FunctionContext context,
        string partitionKey,
        string function,
        Payload payload = default,
        string? idempotencyKey = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentException.ThrowIfNullOrEmpty(partitionKey);
        return context.CallFunctionAsync(
            FunctionAddress.Parse(function),
            payload,
            idempotencyKey,
            partitionKey,
            CancellationToken.None
        );
    }
}
