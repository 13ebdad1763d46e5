namespace Waverless.Kv.Logs;

/// <summary>
/// Stores a log and a checkpoint for each partition in a database that all nodes use. A commit is
/// durable once its records are in the log. Only the owner of a partition can append to its log.
/// Thread-safe.
/// </summary>
internal interface ISharedLog
{
    /// <summary>Null if nodes cannot follow this log.</summary>
    IReplicaLog? Replicas => null;

    /// <summary>Whether each checkpoint replaces the previous one, and so needs all records.</summary>
    bool ReplacesCheckpoints => false;

    /// <summary>
    /// Returns the <see cref="LogHead.Position"/> of the last row that this node has stored in the epoch of a
    /// head. 0 if that is unknown.
    /// </summary>
    long PositionOf(LogHead head) => 0;

    /// <summary>
    /// Raises the format of the database, so that releases which cannot read references to a bucket do not
    /// start.
    /// </summary>
    /// <exception cref="StorageException">The database cannot be reached.</exception>
    Task RequireObjectsAsync() => Task.CompletedTask;

    /// <summary>Returns the partitions that have a log and belong to the given shards.</summary>
    /// <exception cref="StorageException">The database cannot be reached.</exception>
    Task<IReadOnlyList<LogHead>> FindAsync(IReadOnlyCollection<int> shards, CancellationToken ct);

    /// <summary>Like <see cref="FindAsync"/>, for heads that are only passed to a load.</summary>
    /// <remarks>
    /// The heads can lack their epoch and revision, so that one partition whose log is locked or damaged does
    /// not fail the call.
    /// </remarks>
    Task<IReadOnlyList<LogHead>> ListAsync(IReadOnlyCollection<int> shards, CancellationToken ct) =>
        FindAsync(shards, ct);

    /// <summary>Opens the log of a partition, and creates it if it does not exist.</summary>
    /// <param name="partition">The partition. This node must own its shard.</param>
    /// <param name="first">Incarnation, revision and records of the log if it is created.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">
    /// The database cannot be reached, or another node owns the partition.
    /// </exception>
    Task<LogHead> OpenAsync(PartitionId partition, LogStart first, CancellationToken ct);

    /// <summary>Reads a whole partition: the checkpoint, and then the later log entries.</summary>
    /// <returns>The head of the log, with the last revision that was read.</returns>
    /// <exception cref="StorageException">
    /// The database cannot be reached, or another node owns the partition.
    /// </exception>
    Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct);

    /// <summary>Reads the oldest log entries that the checkpoint does not cover.</summary>
    /// <remarks>Not called if <see cref="ReplacesCheckpoints"/> is true.</remarks>
    /// <param name="head">Head that was returned when the log was opened.</param>
    /// <param name="portion">Limits the entries that are read.</param>
    /// <param name="reader">Receives the entries in order.</param>
    /// <returns>Revision of the last entry that was read. Null if there was none.</returns>
    /// <exception cref="StorageException">The database cannot be reached.</exception>
    Task<ulong?> ReadOldestAsync(LogHead head, LogPortion portion, ILogReader reader) =>
        throw new NotSupportedException();

    /// <summary>
    /// Deletes the remaining entries up to a revision that the checkpoint covers. Waits only briefly for
    /// the nodes that follow the log.
    /// </summary>
    /// <exception cref="StorageException">The database cannot be reached.</exception>
    Task PurgeAsync(LogHead head, ulong revision) => Task.CompletedTask;

    /// <summary>
    /// Appends a group of commits as one log entry. Completes when the outcome is known or the wait
    /// times out. The call cannot be cancelled, because the entry may already be stored.
    /// </summary>
    /// <param name="head">Head that was returned when the log was opened.</param>
    /// <param name="before">Revision of the previous entry.</param>
    /// <param name="revision">Revision of the last commit in the group.</param>
    /// <param name="records">The records. Must not change until the call has completed.</param>
    /// <param name="within">
    /// The caller's transaction, which is committed together with the entry. Null if there is none.
    /// </param>
    ValueTask<LogOutcome> AppendAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        IExternalTransaction? within
    );

    /// <summary>
    /// Writes changed records to the checkpoint, and deletes the log entries that the checkpoint
    /// now covers, except those that the nodes which follow the log have not read.
    /// </summary>
    /// <param name="head">Head that was returned when the log was opened.</param>
    /// <param name="revision">Revision of the checkpoint.</param>
    /// <param name="changes">
    /// The changed records in any order, except that deleted ranges come first.
    /// </param>
    /// <returns>False if another node owns the partition.</returns>
    /// <exception cref="StorageException">
    /// The database cannot be reached. A later checkpoint must then contain the same changes.
    /// </exception>
    Task<bool> CheckpointAsync(
        LogHead head,
        ulong revision,
        IEnumerable<Transfer.MovedRecord> changes
    );
}

/// <summary>Receives the records of a partition that is read from the shared log.</summary>
internal interface ILogReader
{
    /// <summary>Adds a record of the checkpoint. Adding records in key order is faster.</summary>
    /// <param name="key">The key, without the prefix that identifies the partition in a store.</param>
    /// <param name="value">The value.</param>
    void AddRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>
    /// Adds the records of a log entry. They replace earlier records with the same keys.
    /// </summary>
    void AddEntry(ReadOnlySpan<byte> records);
}

/// <summary>Limits a read of the oldest log entries.</summary>
/// <param name="Through">Revision of the newest entry that may be read.</param>
/// <param name="EntriesMax">Maximum number of entries.</param>
/// <param name="BytesMax">Total size of the entries after which no further entry is read.</param>
internal readonly record struct LogPortion(ulong Through, int EntriesMax, long BytesMax);

/// <summary>Result of appending to the shared log. The numbers are sent between nodes.</summary>
internal enum LogOutcome
{
    /// <summary>The entry is stored.</summary>
    Written,

    /// <summary>The entry is not stored, because another node owns the partition.</summary>
    NotOwner,

    /// <summary>
    /// The entry is not stored, because the caller's transaction failed. The partition is
    /// unchanged.
    /// </summary>
    TransactionFailed,

    /// <summary>It is unknown whether the entry is stored.</summary>
    Unknown,

    /// <summary>
    /// The entry is not stored, because the log has lost earlier entries that were already acknowledged.
    /// </summary>
    HistoryLost,
}

/// <summary>State of a partition's log at the time when its owner opened or read it.</summary>
/// <param name="Partition">Id of the partition.</param>
/// <param name="Id">Number of the partition in the database.</param>
/// <param name="Epoch">Counter that increases whenever the partition's owner changes.</param>
/// <param name="Incarnation">Identifies the history of the data. A restore starts a new one.</param>
/// <param name="Revision">Revision of the newest entry.</param>
internal sealed record LogHead(
    PartitionId Partition,
    long Id,
    long Epoch,
    uint Incarnation,
    ulong Revision
)
{
    /// <summary>
    /// Whether the log was restored from a backup and has not changed since. Later revisions than
    /// <see cref="Revision"/> may then have been issued.
    /// </summary>
    public bool IsRestored { get; init; }

    /// <summary>
    /// Unique id of the <see cref="Epoch"/>. A database that has lost commits repeats epochs and revisions,
    /// but not this id. Empty if the epoch has none.
    /// </summary>
    public string History { get; init; } = "";

    /// <summary>
    /// The log's last revision when a replica was read. Records of a checkpoint can be as new as that.
    /// </summary>
    public ulong SeenRevision { get; init; }

    /// <summary>Number of the last row, in a log that numbers its rows. Otherwise 0.</summary>
    public long Position { get; init; }

    /// <summary>Size of the checkpoint, in a log that replaces its checkpoints. Otherwise 0.</summary>
    public long CheckpointBytes { get; init; }

    /// <summary>
    /// The entries of a replica that follow the checkpoint, in a log that replaces its checkpoints. Portable
    /// SQL cannot measure them.
    /// </summary>
    public LogLength Length { get; init; }

    /// <summary>The commits that earlier owners have not moved to the log, ordered by ticket.</summary>
    public IReadOnlyList<StagedCommit> Staged { get; init; } = [];
}

/// <summary>First entry of a partition's log.</summary>
/// <param name="Incarnation">Identifies the history of the data. A restore starts a new one.</param>
/// <param name="Revision">Revision of the entry.</param>
/// <param name="Records">Records of the entry.</param>
internal readonly record struct LogStart(
    uint Incarnation,
    ulong Revision,
    ReadOnlyMemory<byte> Records
);
