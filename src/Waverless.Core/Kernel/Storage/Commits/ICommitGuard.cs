namespace Waverless.Kv;

/// <summary>
/// Adds conditions to commits. A commit fails if one of these conditions is not met.
/// </summary>
internal interface ICommitGuard
{
    /// <summary>Adds this guard's conditions to a commit that writes to the given partition.</summary>
    void AppendTo(Commit commit, PartitionId partition);
}
