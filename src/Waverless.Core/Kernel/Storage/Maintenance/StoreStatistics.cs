namespace Waverless.Maintenance;

/// <summary>Sizes of a store.</summary>
/// <param name="TableBytes">Size of the table files in bytes. 0 for an in-memory store.</param>
/// <param name="LogBytes">Size of the write-ahead log in bytes. 0 for an in-memory store.</param>
/// <param name="MemoryBytes">Size in bytes of the writes that are not in table files yet.</param>
/// <param name="FreeDiskBytes">
/// Free space in bytes on the store's disk. Null for an in-memory store.
/// </param>
/// <param name="Partitions">Statistics of each partition, ordered by app and number.</param>
public sealed record StoreStatistics(
    long TableBytes,
    long LogBytes,
    long MemoryBytes,
    long? FreeDiskBytes,
    IReadOnlyList<PartitionStatistics> Partitions
);
