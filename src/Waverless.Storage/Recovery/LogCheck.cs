using Waverless.Storage.Native;

namespace Waverless.Storage.Recovery;

/// <summary>
/// Checks that the write-ahead log of a store is complete. This must happen before the store is
/// opened, because RocksDB replays the log up to the first damage and deletes the rest. The check
/// changes no files.
/// </summary>
internal static class LogCheck
{
    /// <summary>
    /// Checks a store's write-ahead log and describes any damage. Null if the log is complete.
    /// </summary>
    /// <param name="folder">Folder of the store. No engine may have it open.</param>
    /// <param name="extent">Expected extent of the log.</param>
    /// <param name="listsLost">Whether to determine the lost revisions.</param>
    /// <exception cref="Kv.StorageException">
    /// The store can only be restored from a backup.
    /// </exception>
    /// <exception cref="RocksDbException">The store cannot be opened.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static LogDamage? FindDamage(string folder, LogExtent extent, bool listsLost)
    {
        if (extent.Last == 0)
        {
            return null;
        }

        extent.Manifest.Check(folder);
        var scan = LogScan.Read(folder, listsLost);
        var missing = extent.Logs.Except(scan.Files.Select(LogScan.NumberOf)).ToList();
        var last = extent.IsSameBoot ? Math.Max(extent.Last, scan.Highest) : extent.Last;
        if (scan.Last >= last && missing.Count == 0)
        {
            return null;
        }

        // The log is not needed for changes that are already in table files.
        using var database = RocksDatabase.OpenReadOnly(folder);
        var reached = database.LatestSequence;
        var firstNeeded = database.FirstNeededLog;
        var lost = missing
            .OrderDescending()
            .FirstOrDefault(number => number >= firstNeeded && firstNeeded > 0);
        if (reached >= last && lost == 0)
        {
            return null;
        }

        var place =
            lost != 0 ? $"{lost:D6}.log is missing"
            : scan.DamagedFile is { } file
                ? $"{Path.GetFileName(file)} is damaged at byte {scan.DamagedAt}"
            : scan.Files is [.., var newest]
                ? $"{Path.GetFileName(newest)} ends early, at byte {new FileInfo(newest).Length}"
            : "its log files (*.log) are missing";
        return new LogDamage(place, last > reached ? last - reached : 0, lost, scan);
    }
}

/// <summary>Describes damage to a store's write-ahead log.</summary>
/// <param name="Description">Damaged file and description of the damage.</param>
/// <param name="LostChanges">
/// Number of record changes that are missing at the end of the log.
/// </param>
/// <param name="MissingLog">Number of a missing log file. 0 if no file is missing.</param>
/// <param name="Scan">Content of the log.</param>
internal sealed record LogDamage(
    string Description,
    ulong LostChanges,
    ulong MissingLog,
    LogScan Scan
);
