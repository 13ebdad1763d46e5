using System.Text.Json;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Storage.Engine;

namespace Waverless.Storage.Backups;

/// <summary>Reads and validates the manifest of a backup. The content is untrusted.</summary>
internal static class BackupReader
{
    /// <summary>Fix for a backup with an app whose folder this system cannot store.</summary>
    public const string RenameFix =
        "Restore the backup on the system that made it, replace the app with one of another name, "
        + "and make a new backup";

    /// <summary>Allows a few million files of objects.</summary>
    private const int ManifestBytesMax = 1 << 30;

    /// <summary>Reads and validates a manifest.</summary>
    /// <exception cref="StorageException">
    /// The manifest is missing or invalid, or a newer version wrote it.
    /// </exception>
    public static BackupManifest Read(string folder)
    {
        var path = Path.Combine(folder, BackupLayout.ManifestFile);
        try
        {
            using var file = File.OpenRead(path);
            if (file.Length > ManifestBytesMax)
            {
                throw Invalid(folder, $"its manifest is too large ({file.Length} bytes)");
            }

            return Check(
                folder,
                JsonSerializer.Deserialize(file, BackupJson.Default.BackupManifest)
                    ?? throw Invalid(folder, "its manifest is null")
            );
        }
        catch (JsonException e)
        {
            throw Invalid(folder, $"its manifest cannot be read: {e.Message}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Invalid(folder, $"{path} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Creates the exception for a backup that cannot be used.</summary>
    public static StorageException Invalid(string folder, string reason, Exception? e = null) =>
        new(
            StorageError.BackupInvalid,
            $"storage: the backup {folder} cannot be used: {reason}",
            e
        );

    private static BackupManifest Check(string folder, BackupManifest manifest)
    {
        if (
            manifest.Version > BackupLayout.Version
            || manifest.StoreFormat > StoreHeader.ObjectsFormat
        )
        {
            throw new StorageException(
                StorageError.NewerFormat,
                $"storage: the backup {folder} has version {manifest.Version} and store format "
                    + $"{manifest.StoreFormat}, expected at most {BackupLayout.Version} and "
                    + $"{StoreHeader.ObjectsFormat}: a newer version of Waverless wrote it"
            );
        }

        if (manifest.Version < 1 || manifest.StoreFormat < 1)
        {
            throw Invalid(folder, "its manifest has no version");
        }

        if (manifest.Parts.FirstOrDefault(part => !BackupLayout.IsPart(part)) is { } unknown)
        {
            throw Invalid(folder, $"its manifest contains the unknown part '{unknown}'");
        }

        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var file in manifest.Files)
        {
            if (!IsSafe(file.Path, manifest.Parts) || !seen.Add(file.Path) || file.Bytes < 0)
            {
                throw Invalid(
                    folder,
                    $"its manifest contains an invalid entry for the file '{file.Path}'"
                );
            }
        }

        if (BackupManifest.HashOf(manifest.Files) != manifest.FilesSha256)
        {
            throw Invalid(folder, "the list of files in its manifest was changed");
        }

        if (seen.FirstOrDefault(path => !FileNames.IsUsable(path)) is { } unusable)
        {
            throw Invalid(folder, $"'{unusable}' {FileNames.Unusable}. {RenameFix}");
        }

        return seen.Contains($"{BackupLayout.Store}/CURRENT")
            ? manifest
            : throw Invalid(folder, "its manifest contains no store");
    }

    /// <summary>
    /// Returns whether a path is inside one of the backup's top-level folders
    /// (<paramref name="parts"/>) and cannot escape from it.
    /// </summary>
    private static bool IsSafe(string path, IReadOnlyList<string> parts)
    {
        var names = path.Split('/');
        return names.Length > 1
            && parts.Contains(names[0], StringComparer.Ordinal)
            && names.All(name =>
                name.Length > 0
                && name is not ("." or "..")
                && name.AsSpan().IndexOfAny('\\', ':', '\0') < 0
            );
    }
}
