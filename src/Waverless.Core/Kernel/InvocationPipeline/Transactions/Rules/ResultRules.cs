using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>Decides which responses are kept for the repetition of a call.</summary>
internal interface IResultRules : IPlugin
{
    /// <summary>Maximum size of the stored response to a call by an atomic function.</summary>
    int CallBytesMax { get; }

    /// <summary>Maximum size of the response in a receipt.</summary>
    int ReceiptBytesMax { get; }

    /// <summary>Status of a repeated call whose receipt lacks the response.</summary>
    InvocationStatus MissingStatus { get; }

    /// <summary>Returns the maximum size of a further response in the memory of a run.</summary>
    long RoomAfter(long usedBytes);

    /// <summary>Throws if a run must fail because its response cannot be stored.</summary>
    void DemandStorable(FunctionAddress function, in InvocationResult result) { }

    /// <summary>Throws if a call whose response was not kept must not be made again.</summary>
    void DemandRepeatable(FunctionAddress caller, FunctionAddress callee) { }
}

/// <summary>Keeps responses up to the store's limit, and never repeats a call for its response.</summary>
internal sealed class ResultRules(KvLimits limits) : IResultRules
{
    public int CallBytesMax => limits.ResultBytesMax;

    public int ReceiptBytesMax => limits.ResultBytesMax;

    public InvocationStatus MissingStatus => InvocationStatus.TooLarge;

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

    public long RoomAfter(long usedBytes) =>
        Math.Max(TransactionLimits.BytesMax - usedBytes, TransactionLimits.ResultBytesMax);

    public void DemandStorable(FunctionAddress function, in InvocationResult result)
    {
        if (Validate(function, result, limits) is { } tooLarge)
        {
            throw new InvocationRefusedException(tooLarge.Status, tooLarge.Error!);
        }
    }

    public void DemandRepeatable(FunctionAddress caller, FunctionAddress callee) =>
        throw new InvocationRefusedException(
            InvocationStatus.TooLarge,
            $"An earlier run of '{caller}' has called '{callee}', and the response was too "
                + "large to record. The call is not repeated. Return the key of a blob instead."
        );
}
