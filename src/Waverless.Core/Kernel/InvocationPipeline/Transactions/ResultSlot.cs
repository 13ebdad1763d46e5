using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// The partition and key that store the result of a call. If the called function commits to this
/// partition, its writes and its result are stored atomically in that commit.
/// </summary>
internal sealed class ResultSlot(
    PartitionId partition,
    byte[] key,
    byte[] hash,
    long deadlineMs,
    int bytesMax
) : ICommitParticipant
{
    public PartitionId Partition => partition;

    /// <summary>Store time at which the stored result expires, in Unix milliseconds.</summary>
    public long DeadlineMs => deadlineMs;

    /// <summary>Whether the result was stored as part of the called function's commit.</summary>
    public bool IsRecorded { get; private set; }

    public byte[]? IdentifyCall(PartitionId home) => home == partition ? [.. key, .. hash] : null;

    public void Append(Commit commit, PartitionId home, in InvocationResult result)
    {
        if (home == partition)
        {
            AppendTo(commit, result);
        }
    }

    public void Committed(PartitionId home) => IsRecorded |= home == partition;

    /// <summary>Stores the result as part of the given commit.</summary>
    public void AppendTo(Commit commit, in InvocationResult response) =>
        commit.PutUntil(
            key,
            RecordedCall.Of(hash, response, bytesMax).Encode(),
            deadlineMs,
            KeyArea.System
        );
}
