using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv.Logs;
using Waverless.Storage.Diagnostics;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Objects;
using Log = Waverless.Storage.Diagnostics.Log;

namespace Waverless.Storage.Engine;

/// <summary>Settings and state that all partitions of an engine share.</summary>
internal sealed class EngineContext
{
    /// <summary>Outcome of each write after a disk failure.</summary>
    public static readonly WriteOutcome Stopped = new(
        Kv.CommitStatus.Rejected,
        Kv.CommitRejection.StorageFailed,
        "storage: the store stopped after a disk failure; restart the node"
    );

    private volatile StorageHealth _health;
    private volatile bool _triggersPaused;
    private int _writes;

    public EngineContext()
    {
        SharedSync = new SharedSync(this);
        LogSync = new LogSync(this);
    }

    /// <summary>Syncs the commits of <see cref="WriteUnsynced"/>.</summary>
    public LogSync LogSync { get; }

    /// <summary>Writes the groups of commits of all partitions.</summary>
    public SharedSync SharedSync { get; }

    /// <summary>Set after the store has opened, and before the node commits.</summary>
    public Kv.IRecordIndex[] Indexes
    {
        get;
        set
        {
            field = value;
            if (value is not [] && Keyspace is RocksKeyspace rocks)
            {
                rocks.Tails ??= new(rocks, key => Apply.IndexWriter.ListBytesOf(value, key));
            }
        }
    } = [];

    /// <summary>Whether a thread is writing commits, or syncing them to disk.</summary>
    public bool IsWriting => Volatile.Read(ref _writes) > 0;

    /// <summary>Keyspace that contains all data of the engine.</summary>
    public required IKeyspace Keyspace { get; init; }

    /// <summary>The places that have the chunks of large blobs.</summary>
    public ObjectPlaces Objects { get; init; } = new();

    /// <summary>Limits of the engine.</summary>
    public required StorageLimits Limits { get; init; }

    /// <summary>
    /// Listener that is called for commits with events, completions or deadlines.
    /// </summary>
    public required ICommitListener Listener { get; init; }

    /// <summary>Null if the listener does not belong to a node.</summary>
    public INodeWork? Node => Listener as INodeWork;

    /// <summary>Clock that decides which values have expired.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Identity of the store.</summary>
    public required StoreIdentity Identity { get; init; }

    /// <summary>
    /// Partition numbers that the store had already assigned when the engine was opened.
    /// </summary>
    public IssuedNumbers Issued { get; init; }

    /// <summary>
    /// Whether revision numbers of new partitions start at a time-based number
    /// (<see cref="Maintenance.IStoreIdentity.UseTimeBasedRevisions"/>).
    /// </summary>
    public bool BeginsRevisionsByTime { get; set; }

    /// <summary>
    /// Generation number of the store's data. Restoring a backup increases the number.
    /// </summary>
    public uint Incarnation => Identity.Incarnation;

    /// <summary>Metrics of the store. Null if no metrics are recorded.</summary>
    public StorageMetrics? Metrics { get; init; }

    /// <summary>Logger for changes of the store's health.</summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Whether commits are synced to disk.</summary>
    public required bool Sync { get; init; }

    /// <summary>
    /// Shared log that contains all commits. Null if the engine's own disk is the only copy.
    /// </summary>
    public LogSource? SharedLog { get; init; }

    /// <summary>
    /// Limits the number of partitions that copy a long log to their checkpoints at the same time.
    /// </summary>
    public Gate CatchUps { get; } = new(concurrency: 2, queueMax: int.MaxValue);

    /// <summary>Limits the other checkpoints, because each one buffers its records.</summary>
    public Gate Checkpoints { get; } = new(concurrency: 4, queueMax: int.MaxValue);

    /// <inheritdoc cref="StoreMemory.EventReadsMax"/>
    public Gate EventReads { get; } = new(StoreMemory.EventReadsMax, queueMax: int.MaxValue);

    /// <summary>Memory for cached keys, and for the keys that the next checkpoints must write.</summary>
    public SharedBytes KeyBytes { get; init; } = new(StoreMemory.KeyBytesMax);

    /// <summary>Memory for the summaries of jobs. Without it, readers scan the statuses.</summary>
    public SharedBytes SummaryBytes { get; init; } = new(MemoryBudget.OfProcess.JobSummaryBytes);

    /// <summary>Whether triggers are paused, so that no event may start a function.</summary>
    public bool TriggersPaused
    {
        get => _triggersPaused;
        set => _triggersPaused = value;
    }

    /// <summary>Health of the store, which determines whether it accepts writes.</summary>
    public StorageHealth Health => _health;

    /// <summary>
    /// Writes a group of commits and updates the store's health from the outcome.
    /// </summary>
    public WriteOutcome Write(RecordBatch batch)
    {
        var began = Metrics?.Begin() ?? 0;
        var outcome = WriteCounted(batch);
        Metrics?.RecordWrite(began, batch.Bytes, outcome.IsWritten);
        return outcome;
    }

    /// <summary>Writes a group of commits that are durable only after the next sync.</summary>
    public WriteOutcome WriteUnsynced(RecordBatch batch)
    {
        var began = Metrics?.Begin() ?? 0;
        var outcome = WriteTracked(batch, sync: false);
        Metrics?.RecordWrite(began, batch.Bytes, outcome.IsWritten);
        return outcome;
    }

    /// <summary>
    /// Returns whether the local copy has room for commits that the shared log is about to receive.
    /// </summary>
    public WriteOutcome Admit(RecordBatch batch)
    {
        // Only a write proves that the disk has recovered.
        var room = _health == StorageHealth.Stopped ? Stopped : Keyspace.Admit(batch);
        return room.IsWritten ? room : Track(room);
    }

    /// <summary>Writes commits to the local copy after the shared log has received them.</summary>
    public WriteOutcome WriteCopy(RecordBatch batch)
    {
        batch.MayUseReserve = true;
        return WriteTracked(batch, sync: false);
    }

    /// <inheritdoc cref="Kv.IStoreRoom.FindObstacle"/>
    /// <remarks>Updates the store's health, so that a host without writes also recovers.</remarks>
    public string? FindObstacle()
    {
        if (_health == StorageHealth.Serving)
        {
            return null;
        }

        var room = _health == StorageHealth.Stopped ? Stopped : Track(Keyspace.Probe());
        return room.IsWritten ? null : room.Reason;
    }

    /// <summary>Writes records that are not part of a commit.</summary>
    /// <param name="batch">The records.</param>
    /// <param name="sync">
    /// Whether to sync the records to disk. Ignored if there is a shared log, because the disk then
    /// contains only a copy.
    /// </param>
    /// <exception cref="Kv.StorageException">The write failed.</exception>
    public void WriteOrThrow(RecordBatch batch, bool sync)
    {
        var outcome = WriteTracked(batch, sync && SharedLog is null);
        if (!outcome.IsWritten)
        {
            throw new Kv.StorageException(
                outcome.Rejection == Kv.CommitRejection.Closed
                    ? Kv.StorageError.Closed
                    : Kv.StorageError.Failed,
                outcome.Reason ?? "storage: writing failed"
            );
        }
    }

    /// <summary>
    /// Throws if another node may have taken over the partitions of this node. Must be called after
    /// a read, because the process may have been suspended during the read.
    /// </summary>
    /// <exception cref="Kv.StorageException">The node may no longer serve reads.</exception>
    public void ThrowIfStale()
    {
        if (SharedLog is { } log && !log.MayRead())
        {
            throw new Kv.StorageException(
                Kv.StorageError.Unavailable,
                "storage: this node has been unable to reach the database for several seconds, "
                    + "so another node may have changed the data; try again shortly"
            );
        }
    }

    /// <summary>Updates the store's health from an outcome, and returns the outcome.</summary>
    public WriteOutcome Track(in WriteOutcome outcome)
    {
        if (outcome.IsFatal)
        {
            if (Interlocked.Exchange(ref _health, StorageHealth.Stopped) != StorageHealth.Stopped)
            {
                Log.Stopped(Logger, outcome.Reason);
            }
        }
        else if (outcome.HasUsedReserve || outcome.Rejection == Kv.CommitRejection.StorageFull)
        {
            if (TryChange(StorageHealth.Serving, StorageHealth.Full))
            {
                Log.Full(Logger, outcome.Reason);
            }
        }
        else if (outcome.IsWritten && TryChange(StorageHealth.Full, StorageHealth.Serving))
        {
            Log.Serving(Logger);
        }

        return outcome;
    }

    private WriteOutcome WriteCounted(RecordBatch batch)
    {
        Interlocked.Increment(ref _writes);
        try
        {
            return WriteTracked(batch, Sync);
        }
        finally
        {
            Interlocked.Decrement(ref _writes);
        }
    }

    private WriteOutcome WriteTracked(RecordBatch batch, bool sync) =>
        _health == StorageHealth.Stopped ? Stopped : Track(Keyspace.Write(batch, sync));

    private bool TryChange(StorageHealth from, StorageHealth to) =>
        _health == from && Interlocked.CompareExchange(ref _health, to, from) == from;
}
