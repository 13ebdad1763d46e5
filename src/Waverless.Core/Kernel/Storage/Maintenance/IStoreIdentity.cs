namespace Waverless.Maintenance;

/// <summary>
/// Identifies a store, so that a node can detect that its data was lost or replaced. Implemented by
/// storage engines. Available after the engine was opened. Thread-safe.
/// </summary>
internal interface IStoreIdentity
{
    /// <summary>
    /// Random id that is assigned when the store is created or restored. Restarting the node or
    /// copying the folder does not change the id. Empty if the store predates ids and the disk was
    /// too full to add one.
    /// </summary>
    Guid StoreId { get; }

    /// <summary>
    /// Whether the engine created the store in an empty folder when it was opened. False for a restored
    /// store.
    /// </summary>
    bool IsNewStore { get; }

    /// <summary>
    /// Makes new partitions start at a time-based revision number instead of 1. A cluster node calls
    /// this method directly after opening the engine.
    /// </summary>
    /// <remarks>
    /// A partition that replaces a lost one must not repeat the old revision numbers. Repeated
    /// numbers would, for example, make other nodes mistake new messages for duplicates.
    /// </remarks>
    void UseTimeBasedRevisions();
}
