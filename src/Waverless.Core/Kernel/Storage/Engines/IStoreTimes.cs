namespace Waverless.Kv;

/// <summary>A storage engine that provides the store times of a partition's commits.</summary>
internal interface IStoreTimes
{
    /// <summary>
    /// Returns the store time of the latest commit in Unix milliseconds. 0 if there are no commits.
    /// </summary>
    long NewestMs(PartitionId partition);

    /// <summary>
    /// Finds commits that were made while the clock was ahead, that is, with store times after
    /// <paramref name="momentMs"/>. Returns the time range of the latest series of such commits, or
    /// null if there are none. Scans the change log, so avoid frequent calls.
    /// </summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    FutureTimes? FindFutureTimes(PartitionId partition, long momentMs);
}

/// <summary>Store times of commits that were made while the clock was set to a future time.</summary>
/// <param name="FirstMs">Store time of the first of these commits in Unix milliseconds.</param>
/// <param name="LastMs">Latest store time of these commits in Unix milliseconds.</param>
internal readonly record struct FutureTimes(long FirstMs, long LastMs);
