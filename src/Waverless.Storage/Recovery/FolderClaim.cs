using System.Collections.Concurrent;

namespace Waverless.Storage.Recovery;

/// <summary>
/// Checks that no other engine is using a store, before any file of the store is read.
/// </summary>
/// <remarks>
/// RocksDB's lock file shows whether another process uses the store. Stores of this process are
/// tracked in memory, because opening and closing the lock file would release this process's lock.
/// </remarks>
internal sealed class FolderClaim : IDisposable
{
    private static readonly ConcurrentDictionary<string, bool> ClaimedFolders = new(
        StringComparer.Ordinal
    );

    private readonly string _folder;

    private FolderClaim(string folder) => _folder = folder;

    /// <summary>
    /// Reserves a store's folder for one engine. Returns null if an engine in this or another process
    /// already has the store open.
    /// </summary>
    public static FolderClaim? TryAcquire(string folder)
    {
        folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        if (!ClaimedFolders.TryAdd(folder, true))
        {
            return null;
        }

        var claim = new FolderClaim(folder);
        if (!IsLocked(Path.Combine(folder, "LOCK")))
        {
            return claim;
        }

        claim.Dispose();
        return null;
    }

    /// <inheritdoc />
    public void Dispose() => ClaimedFolders.TryRemove(_folder, out _);

    private static bool IsLocked(string file)
    {
        // On systems other than Linux and Windows, RocksDB reports the lock when it opens the store.
        if (!(OperatingSystem.IsLinux() || OperatingSystem.IsWindows()) || !File.Exists(file))
        {
            return false;
        }

        try
        {
            using var stream = new FileStream(
                file,
                FileMode.Open,
                FileAccess.ReadWrite,
                FileShare.ReadWrite | FileShare.Delete,
                bufferSize: 0
            );
            stream.Lock(0, 0);
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }
}
