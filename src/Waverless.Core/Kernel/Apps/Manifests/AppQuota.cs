namespace Waverless.Apps;

/// <summary>
/// Storage quota of an app. The quota is divided equally among the app's partitions. In an app with
/// tenants, each tenant has the whole quota.
/// </summary>
public sealed record AppQuota
{
    /// <summary>
    /// Maximum size of all keys, values and blobs in bytes, before compression. Null if unlimited.
    /// </summary>
    public long? Bytes { get; init; }

    /// <summary>Maximum number of keys. Null if unlimited.</summary>
    public long? Keys { get; init; }

    /// <summary>Returns the quota of a single partition.</summary>
    internal AppQuota PerPartition(int partitions) =>
        partitions == 1
            ? this
            : new AppQuota { Bytes = Bytes / partitions, Keys = Keys / partitions };
}
