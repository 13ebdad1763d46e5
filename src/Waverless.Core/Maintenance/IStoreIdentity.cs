namespace Waverless.Maintenance;

/// <summary>
/// Identifies a store, so that a node can detect that its data was lost or replaced. Implemented by
/// storage engines. Available after the engine was opened. Thread-safe.
/// </summary>
internal interface IStoreIdentity
{
    /// <summary>
    /// Random id of the store, written when the store is created or restored from a backup. It
    /// stays the same after restarts and in copies of the folder. Empty if an earlier version
    /// created the store and the disk was too full to write an id.
    /// </summary>
    Guid StoreId { get; }

    /// <summary>
    /// Whether the engine created the store in an empty folder when it was opened. False for a restored
    /// store.
    /// </summary>
    bool IsNewStore { get; }

    /// <summary>
    /// Makes the revisions of new partitions start at a time-based number instead of 1. Called in a
    /// cluster, directly after the engine was opened. Other nodes store revision numbers, for
    /// example to detect repeated messages. A new partition must therefore not reuse the numbers of
    /// a partition that was lost with its store.
    /// </summary>
    void BeginRevisionsByTime();
}
