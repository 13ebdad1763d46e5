namespace Waverless.Kv.Transfer;

/// <summary>
/// Implemented by engines whose partitions can move to another node. The keys, events, deadlines,
/// command ids, idempotency records and the change log move with the partition. The revisions
/// continue on the other node. Thread-safe.
/// </summary>
internal interface IPartitionTransfer
{
    /// <summary>
    /// Shards that reject commits, including those that were fenced before a restart.
    /// </summary>
    IReadOnlyCollection<int> Fenced { get; }

    /// <summary>
    /// Makes the partitions of a shard reject commits with
    /// <see cref="CommitRejection.Unavailable"/>, even after a crash. Completes when all earlier
    /// commits are finished.
    /// </summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    Task FenceAsync(int shard);

    /// <summary>Makes the partitions of a shard accept commits again.</summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    void Unfence(int shard);

    /// <summary>Starts to read a whole partition. Commits continue during the export.</summary>
    IPartitionExport Export(PartitionId p);

    /// <summary>
    /// Starts importing a partition from another node. A crash discards an incomplete import.
    /// </summary>
    /// <param name="p">The partition. It must not exist in this engine.</param>
    /// <param name="incarnation">The incarnation of the partition's revisions.</param>
    /// <exception cref="StorageException">
    /// The partition already exists, or the disk has failed.
    /// </exception>
    IPartitionImport Import(PartitionId p, uint incarnation);

    /// <summary>
    /// Returns the latest revision of a partition, or the default value if the engine does not have
    /// the partition.
    /// </summary>
    Revision LastRevisionOf(PartitionId p);

    /// <summary>Returns the approximate size of a partition. 0 if the node does not have it.</summary>
    long EstimateBytes(PartitionId p);

    /// <summary>Deletes a partition and ends its watches.</summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    void Delete(PartitionId p);

    /// <summary>
    /// Returns the last value passed to <see cref="SaveNodeState"/>, or null if there is none.
    /// </summary>
    byte[]? LoadNodeState();

    /// <summary>Stores data that the node needs after a restart.</summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    void SaveNodeState(ReadOnlySpan<byte> note);
}
