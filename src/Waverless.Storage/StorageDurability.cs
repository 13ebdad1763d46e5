namespace Waverless.Storage;

/// <summary>Kind of failure that acknowledged commits survive.</summary>
public enum StorageDurability
{
    /// <summary>
    /// Commits survive a crash of the process. The log is written to the operating system, so a power
    /// failure can lose the last commits.
    /// </summary>
    Process,

    /// <summary>
    /// Commits survive a power failure. The log is synced to disk, once for many commits. The default.
    /// </summary>
    Disk,
}
