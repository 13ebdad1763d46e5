using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations.Idempotency;

/// <summary>Stores the response to a call with an idempotency key in the function's commit.</summary>
internal sealed class ResponseRecorder(
    IdempotentCall call,
    FunctionAddress function,
    CommitPipeline commits
) : ICommitParticipant
{
    public bool NeedsCommit => true;

    public void Prepare(in InvocationResult result)
    {
        if (commits.Jobs.ValidateStored(function, result) is { } tooLarge)
        {
            throw new InvocationRefusedException(tooLarge.Status, tooLarge.Error!);
        }
    }

    public void Append(Commit commit, PartitionId home, in InvocationResult result) =>
        call.AddTo(commit, result, commits.Limits, commits.Behaviors.KeepLargeResults);

    public InvocationResult? Explain(in CommitResult failure) =>
        CommitFailures.ToResult(failure, function);
}
