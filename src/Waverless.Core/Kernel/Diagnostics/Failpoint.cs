namespace Waverless.Diagnostics;

/// <summary>
/// Points in the code at which a crash test can end the process, named after the step that was just
/// completed.
/// </summary>
internal enum Failpoint
{
    /// <summary>A commit was applied in memory, but not written.</summary>
    CommitDecided,

    /// <summary>
    /// A commit was written, but the event queues and the caller were not notified.
    /// </summary>
    CommitWritten,

    /// <summary>
    /// The event queues were notified of a commit, but the caller has no result yet.
    /// </summary>
    CommitAnnounced,

    /// <summary>A group of commits was written, but no caller has a result yet.</summary>
    GroupWritten,

    /// <summary>An event was selected, but its function has not started.</summary>
    EventTaken,

    /// <summary>An event's function has run, but its completion was not recorded.</summary>
    EventRan,

    /// <summary>An atomic function has run, but its commit was not written.</summary>
    AtomicRan,

    /// <summary>A step of a workflow has run, but its result was not written.</summary>
    StepRan,

    /// <summary>The result of a workflow's step was written, but the workflow has not continued.</summary>
    StepRecorded,

    /// <summary>
    /// The commit of an atomic function was written, but its caller has no result yet.
    /// </summary>
    AtomicCommitted,

    /// <summary>Events have completed, but their completion was not written to the store.</summary>
    CompletionsTaken,

    /// <summary>
    /// The completion of events was written to the store, but their lanes were not notified.
    /// </summary>
    CompletionsWritten,

    /// <summary>
    /// The node has decided to retry a failed event, but has not written the retry to the store.
    /// </summary>
    RetryDecided,

    /// <summary>
    /// The retry of a failed event was written to the store, but is not queued in memory yet.
    /// </summary>
    RetryWritten,

    /// <summary>An event was written as a dead letter, but no component was notified.</summary>
    Buried,

    /// <summary>
    /// The target partition has accepted events from an outbox, but the outbox still contains them.
    /// </summary>
    OutboxAccepted,

    /// <summary>Events that their targets accepted were removed from the outbox.</summary>
    OutboxSent,

    /// <summary>Pending events were read after a restart, but none of them has run.</summary>
    Recovered,

    /// <summary>Due timers were read, but nothing was committed.</summary>
    TimersRead,

    /// <summary>
    /// The events of due timers were committed, but the deadline driver was not notified.
    /// </summary>
    TimersFired,

    /// <summary>The timers that an app declares were stored.</summary>
    TimersSetUp,

    /// <summary>Expired keys were deleted, but the deadline driver was not notified.</summary>
    KeysExpired,

    /// <summary>A lock was stored, but its holder was not notified.</summary>
    LockTaken,

    /// <summary>The release of a lock was stored.</summary>
    LockReleased,

    /// <summary>A chunk of a blob was stored, but no key refers to the blob.</summary>
    BlobWritten,

    /// <summary>
    /// An orphaned blob was marked for deletion, but its chunks are still stored.
    /// </summary>
    BlobDoomed,

    /// <summary>An object was written, but no commit refers to it.</summary>
    ObjectWritten,

    /// <summary>The last reference to a file of objects was removed, but the file still exists.</summary>
    ObjectFreed,

    /// <summary>A package was stored, but is not in the catalog yet.</summary>
    PackageStored,

    /// <summary>The catalog uses a new version of an app.</summary>
    CatalogSwitched,

    /// <summary>The checkpoint of a backup was created, but no file was copied.</summary>
    BackupCheckpointed,

    /// <summary>
    /// All files of a backup were copied, but the backup does not have its final name yet.
    /// </summary>
    BackupCopied,

    /// <summary>All files of a restore were copied and verified.</summary>
    RestoreCopied,

    /// <summary>
    /// The restored store has its new identity, but the old store is still in use.
    /// </summary>
    RestoreStamped,

    /// <summary>A restore can no longer be cancelled, but no folder was moved.</summary>
    RestoreDecided,

    /// <summary>During a restore, a folder of the old store was moved aside.</summary>
    RestoreOldMoved,

    /// <summary>A part of the restored store was moved to its final folder.</summary>
    RestoreNewMoved,

    /// <summary>
    /// A join token was marked as used, but the joining node has no certificate yet.
    /// </summary>
    JoinTokenTaken,

    /// <summary>A joining node has received its certificate, but has not stored it.</summary>
    JoinCertified,

    /// <summary>
    /// A joining node has stored its certificate, but not the list of other nodes.
    /// </summary>
    JoinCertificateKept,

    /// <summary>
    /// A joining node has stored its certificate and the list of other nodes, but has not connected
    /// to any of these nodes.
    /// </summary>
    JoinNodesKept,

    /// <summary>
    /// A node has stored the list of cluster nodes that it received after joining.
    /// </summary>
    JoinSeen,

    /// <summary>
    /// A new node has received its first shards, but the shard map does not assign them to this node
    /// yet.
    /// </summary>
    JoinShardsArrived,

    /// <summary>The keys of a commit are reserved, but its SQL transaction has not committed.</summary>
    StagedReserved,

    /// <summary>An SQL transaction has committed with its staged commit, which is not in the log.</summary>
    StagedCommitted,

    /// <summary>A new owner has moved staged commits to the log, but does not serve yet.</summary>
    StagedRecovered,

    /// <summary>Staged commits were moved to the log, but no caller has a result yet.</summary>
    StagedLogged,

    /// <summary>A partition has finished a step of a repartitioning, but has not reported it.</summary>
    RepartitionStepDone,

    /// <summary>Records were copied to new partitions, but the source has not recorded the copy.</summary>
    RepartitionCopied,

    /// <summary>A partition rejects writes, but its last changes were not copied.</summary>
    RepartitionFrozen,

    /// <summary>Events were moved to the outbox for their new partitions.</summary>
    RepartitionForwarded,

    /// <summary>A partition accepts no events, but does not show its copies yet.</summary>
    RepartitionClosed,

    /// <summary>A partition shows its copies, but other partitions may not.</summary>
    RepartitionSwitched,

    /// <summary>Originals were deleted, but the partition is not stable yet.</summary>
    RepartitionCleaning,

    /// <summary>The removal of an app was stored, but the app's packages still exist.</summary>
    RemovalRecorded,

    /// <summary>The packages of a removed app were deleted, but not its data.</summary>
    RemovalUnloaded,

    /// <summary>A part of a removed app's data was deleted.</summary>
    RemovalErasing,

    /// <summary>A removed app's data was deleted, but the end of the deletion was not stored.</summary>
    RemovalErased,

    /// <summary>A message is in an open transaction of the user's database.</summary>
    RowsInserted,

    /// <summary>Rows of the outbox were read, but not delivered.</summary>
    RowsListed,

    /// <summary>Rows of the outbox were delivered, but not deleted.</summary>
    RowsDelivered,

    /// <summary>Rows of the outbox were deleted, but the store still lists them.</summary>
    RowsDeleted,

    /// <summary>The rows of a run are not committed yet.</summary>
    RowsCommitting,

    /// <summary>The rows of a run are committed, but the node has not applied its result.</summary>
    RowsCommitted,

    /// <summary>Data folders are copied to a database, whose transaction is still open.</summary>
    FoldersCopied,

    /// <summary>Data folders have moved to a database, but still have their stores.</summary>
    FoldersCommitted,

    /// <summary>The store of a moved folder was renamed, but perhaps not those of the others.</summary>
    FolderRenamed,
}
