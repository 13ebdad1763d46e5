using Microsoft.Extensions.Logging;
using Waverless.Processes.Packages;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Exchanges the start files of one app version with other nodes. Start files make later processes of
/// the app start faster (see <see cref="IStartFiles"/>).
/// </summary>
/// <param name="cluster">Storage that the nodes share.</param>
/// <param name="app">Name of the app.</param>
/// <param name="use">Compatibility key. Nodes with the same key can use the same files.</param>
/// <param name="folder">Folder with this node's start files.</param>
/// <param name="version">Folder with the files of the app version.</param>
/// <param name="log">Logger for received and rejected files.</param>
internal sealed class StartExchange(
    SharedStartFiles cluster,
    string app,
    string use,
    StartFolder folder,
    string version,
    ILogger log
)
{
    /// <summary>
    /// Downloads and installs start files that another node has created for the app. Start files make
    /// processes start faster. Returns false if no valid files are available.
    /// </summary>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public async Task<bool> TryFetchAsync(IStartFiles files, CancellationToken ct)
    {
        var packed = folder.GetPath("fetched.zip");
        var unpacked = folder.GetPath("fetched");
        try
        {
            if (!await cluster.TryFetchAsync(app, use, packed, ct))
            {
                return false;
            }

            var date = PackedFiles.Unpack(packed, unpacked);
            files.Install(unpacked);
            folder.SetTimestamp(version, date);
            return true;
        }
        catch (InvalidDataException e)
        {
            Log.StartFilesRefused(log, app, e.Message);
            return false;
        }
        finally
        {
            File.Delete(packed);
            AppFolder.Remove(unpacked);
        }
    }

    /// <summary>Logs that the app's next process will start with the downloaded files.</summary>
    public void LogFetched() => Log.StartFilesFetched(log, app);

    /// <summary>Shares the start files that this node has created with the other nodes.</summary>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public async Task UploadAsync(IStartFiles files, CancellationToken ct)
    {
        if (!cluster.IsShared)
        {
            return;
        }

        var packed = folder.GetPath("offered.zip");
        try
        {
            PackedFiles.Pack(files.Root, files.Find(), folder.GetTimestamp(), packed);
            await cluster.UploadAsync(app, use, packed, ct);
        }
        finally
        {
            File.Delete(packed);
        }
    }
}
