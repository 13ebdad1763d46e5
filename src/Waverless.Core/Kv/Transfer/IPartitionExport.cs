namespace Waverless.Kv.Transfer;

/// <summary>
/// Reads a whole partition: first its state at the start of the export, then all records that have
/// changed since. When the partition accepts no more commits and everything was read, the reader
/// has a complete copy. Only one thread may read at a time.
/// </summary>
internal interface IPartitionExport : IDisposable
{
    /// <summary>
    /// The <see cref="Revision.Incarnation"/> of the partition's revisions: a number that identifies
    /// the history of the data and changes when a backup is restored.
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
    int TouchedCount { get; }

    /// <summary>
    /// Reads the next of the records that existed at the start of the export. Returns false if all
    /// were read.
    /// </summary>
    /// <param name="into">The list that receives at least one record.</param>
    /// <param name="bytesMax">The approximate maximum size of the records in bytes.</param>
    /// <exception cref="Kv.StorageException">The disk has failed.</exception>
    bool ReadNext(List<MovedRecord> into, int bytesMax);

    /// <summary>Reads changed records. Returns false if there are none.</summary>
    /// <param name="into">The list that receives at least one record.</param>
    /// <param name="bytesMax">The approximate maximum size of the records in bytes.</param>
    /// <exception cref="Kv.StorageException">The disk has failed.</exception>
    bool ReadTouched(List<MovedRecord> into, int bytesMax);
}
