using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// The partition and key that store the result of a call. If the called function commits to this
/// partition, the result is part of that commit. The writes and the result are then stored
/// atomically.
/// </summary>
internal sealed class ResultSlot(PartitionId partition, byte[] key, byte[] hash, long deadlineMs)
{
    public PartitionId Partition => partition;

    /// <summary>Store time at which the record expires, in Unix milliseconds.</summary>
    public long DeadlineMs => deadlineMs;

    /// <summary>Whether the result was stored as part of the called function's commit.</summary>
    public bool IsRecorded { get; set; }

    /// <summary>Adds the record of a result to a commit.</summary>
    public void AppendTo(Commit commit, in InvocationResult answer) =>
        commit.PutUntil(key, RecordedCall.Of(hash, answer).Encode(), deadlineMs, KeyArea.System);
}
