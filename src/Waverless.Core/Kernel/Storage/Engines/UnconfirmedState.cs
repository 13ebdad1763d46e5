namespace Waverless.Kv;

/// <summary>
/// A state of a partition that a function has read before the shared log confirmed it. The task returns
/// true when the state is durable, and false if the state was lost or its outcome is unknown.
/// </summary>
/// <remarks>
/// The revision numbers of lost commits are used again, so conditions cannot detect the loss. Until the
/// state is durable, a commit that depends on it is valid only in the same copy of the partition.
/// </remarks>
/// <param name="copy">Identifies the node's copy of the partition.</param>
internal sealed class UnconfirmedState(object copy)
    : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>Identifies the node's copy of the partition.</summary>
    public object Copy => copy;

    public static string DescribeLoss(PartitionId partition) =>
        $"The database did not confirm a commit of {partition} that the function had read.";

    /// <summary>Returns the result of a commit that depends on a lost state.</summary>
    public static CommitResult Reject(PartitionId partition) =>
        CommitResult.Rejected(CommitRejection.Unavailable, DescribeLoss(partition));
}

/// <summary>A snapshot that can contain commits that are not durable.</summary>
internal interface IEarlySnapshot
{
    /// <summary>Null if all commits in the snapshot were durable when it was opened.</summary>
    UnconfirmedState? Unconfirmed { get; }
}
