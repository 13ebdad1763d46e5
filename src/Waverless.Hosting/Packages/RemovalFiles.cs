using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Binary;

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
            Directory.CreateDirectory(folder);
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

    /// <summary>Reads all removals. A damaged file is reported, and the app's data counts as kept.</summary>
    public IEnumerable<(string App, AppRemoval Removal)> Load(ILogger logger)
    {
        foreach (
            var file in Directory.Exists(folder)
                ? Directory.GetFiles(folder, "????????????????-*.json")
                : []
        )
        {
            var removal = new AppRemoval(RemovalPhase.Kept, 0);
            try
            {
                removal = JsonSerializer.Deserialize(
                    File.ReadAllBytes(file),
                    AppRemovalJson.Default.AppRemoval
                );
            }
            catch (Exception e)
                when (e is IOException or UnauthorizedAccessException or JsonException)
            {
                Log.PackageFileFailed(logger, e, file);
            }

            yield return (Path.GetFileNameWithoutExtension(file)[PrefixLength..], removal);
        }
    }
}

[JsonSerializable(typeof(AppRemoval))]
internal sealed partial class AppRemovalJson : JsonSerializerContext;
