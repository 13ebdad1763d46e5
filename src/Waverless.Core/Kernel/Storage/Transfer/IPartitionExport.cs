namespace Waverless.Kv.Transfer;

/// <summary>
/// Reads a whole partition, for example to move it to another node. Only one thread may read at a time.
/// </summary>
/// <remarks>
/// The export returns the partition's state at the start of the export, followed by the records that
/// have changed since. The copy is complete once the partition has stopped accepting commits and all
/// records have been read.
/// </remarks>
internal interface IPartitionExport : IDisposable
{
    /// <summary>
    /// The partition's <see cref="Revision.Incarnation"/>. This number identifies the data's history,
    /// and changes when a backup is restored.
    /// </summary>
    uint Incarnation { get; }

    /// <summary>Revision number of the latest commit.</summary>
    ulong LastRevision { get; }

    /// <summary>
    /// Whether more records have changed than the export can track. The export is then incomplete,
    /// and a new one must be started.
    /// </summary>
    bool HasOverflowed { get; }

    /// <summary>Number of changed records that have not been read yet.</summary>
    int ChangedCount { get; }

    /// <summary>
    /// Reads the next records that existed at the start of the export. Returns false if none are left.
    /// </summary>
    /// <param name="into">The list that receives at least one record.</param>
    /// <param name="bytesMax">The approximate maximum size of the records in bytes.</param>
    /// <exception cref="Kv.StorageException">The disk has failed.</exception>
    bool ReadNext(List<MovedRecord> into, int bytesMax);

    /// <summary>Reads changed records. Returns false if there are none.</summary>
    /// <param name="into">The list that receives at least one record.</param>
    /// <param name="bytesMax">The approximate maximum size of the records in bytes.</param>
    /// <exception cref="Kv.StorageException">The disk has failed.</exception>
    bool ReadChanged(List<MovedRecord> into, int bytesMax);
}
