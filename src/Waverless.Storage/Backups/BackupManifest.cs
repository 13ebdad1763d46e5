using System.Security.Cryptography;
using System.Text;
using Waverless.Maintenance;

namespace Waverless.Storage.Backups;

/// <summary>Content of a backup's manifest file.</summary>
internal sealed record BackupManifest
{
    /// <summary>Version of the backup layout.</summary>
    public required int Version { get; init; }

    /// <summary>Format version of the store in the backup.</summary>
    public required uint StoreFormat { get; init; }

    /// <summary>
    /// Incarnation of the backed-up store: a number that increases each time a node creates or
    /// restores a store.
    /// </summary>
    public required uint Incarnation { get; init; }

    /// <summary>Time at which the backed-up state was captured.</summary>
    public required DateTimeOffset CreatedUtc { get; init; }

    /// <summary>
    /// Names of the parts of the backup: the store, and the other folders that were backed up with it.
    /// </summary>
    public required IReadOnlyList<string> Parts { get; init; }

    /// <summary>Partitions in the backup, with their newest revisions.</summary>
    public required IReadOnlyList<BackupEntry> Partitions { get; init; }

    /// <summary>All files of the backup except the manifest.</summary>
    public required IReadOnlyList<BackupFile> Files { get; init; }

    /// <summary>Hash of the file list, which detects missing or changed entries.</summary>
    public required string FilesSha256 { get; init; }

    /// <summary>Computes the expected value of <see cref="FilesSha256"/>.</summary>
    public static string HashOf(IReadOnlyList<BackupFile> files)
    {
        var text = new StringBuilder();
        foreach (var file in files)
        {
            text.Append(file.Path).Append('\n').Append(file.Bytes).Append('\n');
            text.Append(file.Sha256).Append('\n');
        }

        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ToString())));
    }

    /// <summary>Creates the report that is returned to the caller.</summary>
    public BackupReport Report(string folder) =>
        new(
            folder,
            CreatedUtc,
            Incarnation,
            Files.Count,
            Files.Sum(file => file.Bytes),
            [.. Partitions.Select(p => new BackupPartition(new(p.App, p.Number), p.Revision))]
        );
}

/// <summary>Manifest entry for one partition.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Number">Partition number within the app.</param>
/// <param name="Revision">Newest revision number.</param>
internal sealed record BackupEntry(string App, int Number, ulong Revision);
