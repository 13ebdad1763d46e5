namespace Waverless.Kv.Transfer;

/// <summary>
/// Writes a partition that is received from another node. Only one thread may write at a time.
/// </summary>
internal interface IPartitionImport
{
    /// <summary>Writes records, which replace earlier versions of the same records.</summary>
    /// <exception cref="Kv.StorageException">
    /// A record is invalid, or the disk has failed.
    /// </exception>
    void Write(IReadOnlyList<MovedRecord> records);

    /// <summary>
    /// Adds the partition to the engine. From then on, the partition survives a crash. Returns the
    /// number of its latest commit.
    /// </summary>
    /// <exception cref="Kv.StorageException">The disk has failed.</exception>
    ulong Complete();

    /// <summary>Deletes the written records.</summary>
    void Discard();
}
