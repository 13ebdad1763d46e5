using System.Text.Json;
using Waverless.Diagnostics;
using Waverless.Maintenance;
using Waverless.Storage.Native;

namespace Waverless.Storage.Backups;

/// <summary>
/// Writes a backup: the files with their hashes, then the manifest. Everything is flushed to disk
/// before the folder gets its final name.
/// </summary>
internal sealed class BackupWriter(string folder)
{
    private readonly List<BackupFile> _files = [];
    private string _partial = BackupLayout.Partial(folder);

    private string Mark => Path.Combine(_partial, BackupLayout.MarkFile);

    /// <summary>
    /// Creates an empty temporary folder for the backup, after deleting the remains of an
    /// interrupted backup.
    /// </summary>
    /// <exception cref="IOException">
    /// The backup folder already exists, or the temporary folder cannot be created.
    /// </exception>
    public void Begin()
    {
        if (File.Exists(folder) || Directory.Exists(folder))
        {
            throw new IOException("it already exists; choose a new folder");
        }

        // A folder without the mark can belong to the user.
        while (
            Directory.Exists(_partial)
            && !File.Exists(Mark)
            && Directory.EnumerateFileSystemEntries(_partial).Any()
        )
        {
            _partial = BackupLayout.Partial(_partial);
        }

        FolderCopy.Delete(_partial);
        PrivateFiles.CreateFolder(_partial);
        File.WriteAllBytes(Mark, []);
    }

    /// <summary>Copies a folder into the backup, as the subfolder <paramref name="part"/>.</summary>
    public Task AddAsync(string part, string source, CancellationToken ct) =>
        AddAsync(part, source, (file, to) => FolderCopy.CopyAsync(file, to, ct));

    /// <summary>Adds a folder whose files never change, with hard links where that is possible.</summary>
    public Task LinkAsync(string part, string source, CancellationToken ct) =>
        AddAsync(
            part,
            source,
            (file, to) =>
            {
                HardLink.CreateOrCopy(file, to);
                return FolderCopy.HashAsync(to, ct);
            }
        );

    private async Task AddAsync(
        string part,
        string source,
        Func<string, string, Task<(long Bytes, string Sha256)>> copy
    )
    {
        // The node writes a file under this suffix, and renames it when it is complete.
        var found = Directory
            .EnumerateFiles(source, "*", SearchOption.AllDirectories)
            .Where(file => !file.EndsWith(".new", StringComparison.Ordinal));
        foreach (var file in found.Order(StringComparer.Ordinal))
        {
            var relative = Path.GetRelativePath(source, file).Replace('\\', '/');
            var path = $"{part}/{relative}";
            var to = Path.Combine(_partial, path);
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            var (bytes, sha256) = await copy(file, to);
            _files.Add(new BackupFile(path, bytes, sha256));
        }
    }

    /// <summary>Adds a subfolder whose files a callback writes and flushes to disk.</summary>
    public async Task CreateAsync(string part, Action<string> write, CancellationToken ct)
    {
        var target = Path.Combine(_partial, part);
        write(target);
        foreach (var file in Directory.GetFiles(target).Order(StringComparer.Ordinal))
        {
            var (bytes, sha256) = await FolderCopy.HashAsync(file, ct);
            _files.Add(new BackupFile($"{part}/{Path.GetFileName(file)}", bytes, sha256));
        }
    }

    /// <summary>Writes the manifest and renames the folder to its final name.</summary>
    public BackupManifest Complete(Func<IReadOnlyList<BackupFile>, BackupManifest> describe)
    {
        var manifest = describe(_files);
        var path = Path.Combine(_partial, BackupLayout.ManifestFile);
        using (var file = File.Create(path))
        {
            JsonSerializer.Serialize(file, manifest, BackupJson.Default.BackupManifest);
            file.Flush(flushToDisk: true);
        }

        FolderCopy.FlushNames(_partial);
        Failpoints.Hit(Failpoint.BackupCopied);
        DiskFiles.Retry(() => File.Delete(Mark));
        FolderSync.Flush(_partial);
        DiskFiles.Retry(() => Directory.Move(_partial, folder));
        FolderSync.Flush(Path.GetDirectoryName(folder)!);
        return manifest;
    }

    /// <summary>Deletes the incomplete backup.</summary>
    public void Abort() => FolderCopy.Delete(_partial);
}
