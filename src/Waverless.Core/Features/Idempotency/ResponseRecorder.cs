using Waverless.Apps;
using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Invocations.Idempotency;

/// <summary>Stores the response to a call with an idempotency key in the function's commit.</summary>
internal sealed class ResponseRecorder(
    IdempotentCall call,
    FunctionAddress function,
    KvLimits limits
) : ICommitParticipant
{
    public bool NeedsCommit => true;

    public byte[] IdentifyCall(PartitionId home) =>
        [.. call.RecordKey, .. call.Fingerprint.Normalized];

    public void Prepare(in InvocationResult result)
    {
        if (StoredResults.Validate(function, result, limits) is { } tooLarge)
        {
            throw new InvocationRefusedException(tooLarge.Status, tooLarge.Error!);
        }
    }

    public void Append(Commit commit, PartitionId home, in InvocationResult result) =>
        call.AddTo(commit, result, limits.ResultBytesMax);

    public InvocationResult? Explain(in CommitResult failure) =>
        CommitFailures.ToResult(failure, function);
}
