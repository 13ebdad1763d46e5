namespace Waverless.Kv;

/// <summary>A storage engine that provides the store times of a partition's commits.</summary>
internal interface IStoreTimes
{
    /// <summary>
    /// Returns the store time of the latest commit in Unix milliseconds. 0 if there are no commits.
    /// </summary>
    long NewestMs(PartitionId partition);

    /// <summary>
    /// Finds the most recent sequence of commits with store times after <paramref name="momentMs"/>.
    /// Returns null if there is none. This method scans the change log, so avoid calling it often.
    /// </summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    FutureTimes? FindFutureTimes(PartitionId partition, long momentMs);
}

/// <summary>Store times of commits that were made while the clock was set to a future time.</summary>
/// <param name="FirstMs">Store time of the first of these commits in Unix milliseconds.</param>
/// <param name="LastMs">Latest store time of these commits in Unix milliseconds.</param>
internal readonly record struct FutureTimes(long FirstMs, long LastMs);
