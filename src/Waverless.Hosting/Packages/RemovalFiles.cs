using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Kv;
using Waverless.Storage.Native;

namespace Waverless.Hosting.Packages;

/// <summary>
/// Stores the last removal of each app in a file. A stored package takes precedence, unless the phase is
/// <see cref="RemovalPhase.Deleting"/>, so a deployment need not change the file. Not thread-safe.
/// </summary>
/// <param name="folder">Folder of the files. Null if the node keeps no files across restarts.</param>
internal sealed class RemovalFiles(string? folder)
{
    // A file name begins with a hash of the app's name, because some file systems ignore case.
    private const int PrefixLength = 17;

    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public void Save(string app, AppRemoval removal)
    {
        if (folder is not null)
        {
            FolderSync.Create(folder);
            AtomicFile.Write(
                Path.Combine(
                    folder,
                    $"{FrozenHash.Of(Encoding.UTF8.GetBytes(app)):x16}-{app}.json"
                ),
                JsonSerializer.SerializeToUtf8Bytes(removal, AppRemovalJson.Default.AppRemoval)
            );
        }
    }

    /// <summary>Records that the host provides an app again. A failure is only logged.</summary>
    public void End(string app, AppRemoval removal, ILogger logger)
    {
        try
        {
            Save(app, removal with { Phase = RemovalPhase.None });
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Log.PackageFileFailed(logger, e, folder!);
        }
    }

    /// <summary>Reads all removals.</summary>
    /// <exception cref="StorageException">A file is unreadable, damaged or of a later version.</exception>
    public IEnumerable<(string App, AppRemoval Removal)> Load() =>
        from file in Directory.Exists(folder)
            ? Directory.GetFiles(folder, "????????????????-*.json")
            : []
        let app = Path.GetFileNameWithoutExtension(file)[PrefixLength..]
        select (app, Read(file));

    private static AppRemoval Read(string file)
    {
        try
        {
            var removal = JsonSerializer.Deserialize(
                DiskFiles.Read(file) ?? [],
                AppRemovalJson.Default.AppRemoval
            );
            return Enum.IsDefined(removal.Phase)
                ? removal
                : throw new JsonException("The file needs a later version of Waverless.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new StorageException(
                StorageError.FolderUnusable,
                $"'{file}' records the removal of an app, and cannot be read: {e.Message} Make the file "
                    + "readable, or delete it to keep the app's remaining data.",
                e
            );
        }
    }
}

[JsonSerializable(typeof(AppRemoval))]
internal sealed partial class AppRemovalJson : JsonSerializerContext;
