using Waverless.Apps;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>
/// Keeps the responses of calls that have a receipt key, and answers their repetitions. Such a call runs on
/// the owner of its partition, with its whole payload in memory.
/// </summary>
internal interface ICallReceipts
{
    /// <summary>Starts an admitted call, unless an earlier call has left its response.</summary>
    /// <param name="call">The call.</param>
    /// <param name="starter">Runs the function.</param>
    /// <param name="ct">Cancelled when the caller disconnects.</param>
    ValueTask<InvocationResult> RunOnceAsync(
        ReceiptCall call,
        CallStarter starter,
        CancellationToken ct
    );
}

/// <summary>An admitted call with a receipt key.</summary>
/// <param name="Function">The called function.</param>
/// <param name="Invocation">The invocation to start.</param>
/// <param name="Key">The receipt key, which has not been validated.</param>
/// <param name="Deadline">End of the wait for another call with the same key.</param>
/// <param name="Caller">The calling function. Null if the invocation has a request.</param>
/// <param name="Slot">Records the result for the calling function. Null if it is not recorded.</param>
internal sealed record ReceiptCall(
    DeployedFunction Function,
    Invocation Invocation,
    string Key,
    Deadline Deadline,
    Caller? Caller = null,
    ResultSlot? Slot = null
);
