using System.Globalization;
using Waverless.Kv;

namespace Waverless.Storage.Recovery;

/// <summary>
/// The number and minimum length of RocksDB's manifest, used to detect truncation. RocksDB would
/// treat a truncated manifest as an older state of the store and delete newer table files.
/// </summary>
/// <param name="Number">Number in the name of the manifest. 0 if it is unknown.</param>
/// <param name="Length">Number of bytes that were synced to disk.</param>
internal readonly record struct ManifestFile(ulong Number, ulong Length)
{
    /// <summary>File that contains the name of the current manifest.</summary>
    private const string CurrentFileName = "CURRENT";

    private const string Prefix = "MANIFEST-";

    /// <summary>Returns the current manifest of a store.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static ManifestFile Of(string folder)
    {
        var name = NameOf(folder);
        return new ManifestFile(
            NumberOf(name),
            (ulong)new FileInfo(Path.Combine(folder, name)).Length
        );
    }

    /// <summary>Returns whether a folder contains a store.</summary>
    public static bool ExistsIn(string folder) =>
        File.Exists(Path.Combine(folder, CurrentFileName));

    /// <summary>
    /// Checks that the manifest of a store is complete. The store must not be open.
    /// </summary>
    /// <exception cref="StorageException">The manifest is missing or damaged.</exception>
    public void Check(string folder)
    {
        if (!ExistsIn(folder))
        {
            // Fail now, because RocksDB would otherwise create a new, empty store in this folder.
            throw Damaged(folder, "its CURRENT file is missing");
        }

        var name = NameOf(folder);
        var path = Path.Combine(folder, name);
        var number = NumberOf(name);
        if (number > Number)
        {
            return;
        }

        if (number < Number || !File.Exists(path))
        {
            throw Damaged(folder, $"CURRENT names {name}, expected {Prefix}{Number:D6}");
        }

        using var reader = new LogReader(path, keepsContent: false);
        while (reader.MoveNext())
        {
            // Read to the end, so that DamagedAt is set if there is any damage.
        }

        var whole = (ulong)(reader.DamagedAt ?? new FileInfo(path).Length);
        if (whole < Length)
        {
            throw Damaged(folder, $"{name} is damaged at byte {whole}");
        }
    }

    private static string NameOf(string folder) =>
        File.ReadAllText(Path.Combine(folder, CurrentFileName)).Trim();

    private static ulong NumberOf(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal)
        && ulong.TryParse(
            name.AsSpan(Prefix.Length),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : 0;

    private static StorageException Damaged(string folder, string what) =>
        new(
            StorageError.Corrupted,
            $"storage: the data folder {folder} is damaged: {what}. Restore a backup"
        );
}
