namespace Waverless.Kv;

/// <summary>A transaction outside the store that commits before the store does.</summary>
internal interface IPrecedingTransaction
{
    /// <summary>Commits the transaction if the commit's conditions hold, and then the commit.</summary>
    ValueTask<CommitResult> CommitFirstAsync(PartitionId home, Commit commit, CommitOrigin origin);
}
