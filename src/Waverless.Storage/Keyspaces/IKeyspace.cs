namespace Waverless.Storage.Keyspaces;

/// <summary>
/// An ordered map of byte keys to byte values, with atomic batches and snapshots. Implemented for
/// each database that can store partitions. Thread-safe.
/// </summary>
internal interface IKeyspace : IKeyspaceView
{
    /// <summary>Opens a snapshot of the current state. Dispose it before the keyspace.</summary>
    IKeyspaceView OpenSnapshot();

    /// <summary>Writes all records of a batch, or none.</summary>
    /// <param name="batch">Records in the order in which they take effect.</param>
    /// <param name="sync">Whether to sync the records to disk before returning.</param>
    WriteOutcome Write(RecordBatch batch, bool sync);

    /// <summary>Makes all completed writes durable, and lets others proceed. A failure is fatal.</summary>
    WriteOutcome Sync() => WriteOutcome.Written;

    /// <summary>Whether the disk has been so full that a write may soon be rejected.</summary>
    bool WasNearlyFull => false;

    /// <summary>Returns whether the disk has room for a batch, without writing the batch.</summary>
    WriteOutcome Admit(RecordBatch batch) => WriteOutcome.Written;

    /// <summary>
    /// Returns whether a disk that was full has room for the end of a run that starts now. The outcome has
    /// used the reserve if the disk is still too full for other writes.
    /// </summary>
    WriteOutcome Probe() => WriteOutcome.Written;

    /// <summary>
    /// Starts a bulk load of records in key order. Null if a bulk load is no faster than batches in
    /// this keyspace.
    /// </summary>
    TableLoad? BeginLoad() => null;

    /// <summary>
    /// Deletes the table files whose records all lie in [from, to]. Records in other files remain, so
    /// the caller must also delete the range with a batch. Does nothing if the keyspace does not use
    /// files.
    /// </summary>
    /// <param name="from">First key.</param>
    /// <param name="to">Last key.</param>
    /// <param name="wasVisible">
    /// Whether an open snapshot might read the records. If true, no files are deleted while a
    /// snapshot is open. The next compaction removes the files instead.
    /// </param>
    void Drop(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool wasVisible) { }

    /// <summary>Starts to rewrite the files that have deleted records in [from, to].</summary>
    void Purge(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) { }

    /// <summary>Returns the approximate size in bytes of the records in [from, to).</summary>
    long ApproximateBytes(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to);

    /// <summary>
    /// Task that completes when all files are closed after disposal. Running reads keep files open.
    /// </summary>
    Task Closed { get; }

    /// <summary>
    /// Returns the sizes of the table files, the write-ahead log and the writes in memory.
    /// </summary>
    KeyspaceSizes GetSizes();
}
