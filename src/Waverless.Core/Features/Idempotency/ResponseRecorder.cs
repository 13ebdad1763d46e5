using Waverless.Apps;
using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Invocations.Idempotency;

/// <summary>Stores the response to a call with an idempotency key in the function's commit.</summary>
internal sealed class ResponseRecorder(
    IdempotentCall call,
    FunctionAddress function,
    IResultRules rules
) : ICommitParticipant
{
    public bool NeedsCommit => true;

    public byte[] IdentifyCall(PartitionId home) =>
        [.. call.RecordKey, .. call.Fingerprint.Normalized];

    public void Prepare(in InvocationResult result) => rules.DemandStorable(function, result);

    public void Append(Commit commit, PartitionId home, in InvocationResult result) =>
        call.AddTo(commit, result, rules.ReceiptBytesMax);

    public InvocationResult? Explain(in CommitResult failure) =>
        CommitFailures.ToResult(failure, function);
}
