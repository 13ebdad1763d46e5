namespace Waverless.Kv;

/// <summary>
/// Position of a commit in one partition. Revisions can be compared only within the same partition
/// and incarnation. Restoring a backup starts a new incarnation, so that the store can detect and
/// reject revisions of earlier incarnations.
/// </summary>
/// <param name="Incarnation">
/// Identifies the history of the data. Increases when a data folder starts a new history.
/// </param>
/// <param name="Partition">Number of the partition.</param>
/// <param name="Number">
/// Revision number, which increases by one with each commit. 0 is the position before the first
/// commit. On a single node, the first commit has number 1. In a cluster or after a restore, the
/// first number depends on the current time. Always less than 2^53.
/// </param>
public readonly record struct Revision(uint Incarnation, int Partition, ulong Number)
{
    /// <summary>Returns <c>incarnation.partition.number</c>.</summary>
    public override string ToString() => $"{Incarnation}.{Partition}.{Number}";
}
