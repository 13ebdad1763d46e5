namespace Waverless.Kv;

/// <summary>
/// A storage engine that counts the timers, delayed messages and idempotency keys of its
/// partitions.
/// </summary>
internal interface IDeferredWork
{
    /// <summary>
    /// Returns the counts of a partition. All are 0 if the engine does not have the partition.
    /// </summary>
    DeferredCounts DeferredIn(PartitionId partition);

    /// <summary>Number of active watches of the engine's partitions.</summary>
    int Watches { get; }
}
