using Microsoft.Extensions.Logging;
using Waverless.Kv;
using Waverless.Storage.Native;
using Waverless.Storage.Recovery;

namespace Waverless.Hosting;

/// <summary>
/// Locates the data folder of a host and checks that the process can write to it.
/// </summary>
internal static class DataFolder
{
    /// <summary>Creates the folder if it does not exist.</summary>
    /// <param name="folder">Configured folder. Null if everything is kept in memory.</param>
    /// <param name="contentRoot">Base folder for a relative path.</param>
    /// <param name="logger">
    /// Logs a warning if the folder is directly below the root of the file system.
    /// </param>
    /// <returns>The full path. Null if everything is kept in memory.</returns>
    /// <exception cref="StorageException">The process cannot write to the folder.</exception>
    public static string? Prepare(string? folder, string contentRoot, ILogger logger)
    {
        if (folder is null)
        {
            return null;
        }

        var path = Path.GetFullPath(folder, contentRoot);
        try
        {
            FolderSync.Create(path);

            // A folder that another process may still use must not be changed before it is locked.
            if (FolderClaim.OwnerOf(NodeFolders.StoreOf(path)) is null)
            {
                var probe = Path.Combine(path, $"probe-{Path.GetRandomFileName()}");
                File.Create(probe, bufferSize: 0, FileOptions.DeleteOnClose).Dispose();
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException(
                StorageError.FolderUnusable,
                $"The data folder '{path}' cannot be written: {e.Message} Set Waverless:DataFolder "
                    + "(environment variable Waverless__DataFolder) to a folder that the process "
                    + "can write, or call UseMemory() to keep everything in memory.",
                e
            );
        }

        if (
            !Path.IsPathFullyQualified(folder)
            && Path.GetPathRoot(path) == Path.GetFullPath(contentRoot)
        )
        {
            Log.DataBelowRoot(logger, path);
        }

        return path;
    }
}
