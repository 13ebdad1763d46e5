using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Apps.Packaging;

namespace Waverless.Cli.Dev.Apps;

/// <summary>
/// Computes a hash of an app's sources to detect whether it must be built again. The hash covers
/// the content and not the time stamps, because a build may write into the same folder.
/// </summary>
internal static class SourceStamp
{
    /// <summary>Folders with build results, dependencies or static files.</summary>
    private static readonly HashSet<string> IgnoredFolders = new(StringComparer.Ordinal)
    {
        "bin",
        "files",
        "node_modules",
        "obj",
        "target",
    };

    private static readonly HashSet<string> Results =
    [
        .. Enum.GetValues<ArtifactKind>().Select(PackageContent.PathOf).OfType<string>(),
        "app.yaml",
        "app.yml",
        "Cargo.lock",
        "package-lock.json",
    ];

    public static string Of(AppFolder app)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Add(hash, new DirectoryInfo(app.Path), isRoot: true);
        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private static void Add(IncrementalHash hash, DirectoryInfo folder, bool isRoot)
    {
        var entries = folder.EnumerateFileSystemInfos();
        foreach (var entry in entries.OrderBy(entry => entry.Name, StringComparer.Ordinal))
        {
            if (entry.Name.StartsWith('.') || (isRoot && Results.Contains(entry.Name)))
            {
                continue;
            }

            if (entry is DirectoryInfo below)
            {
                if (!IgnoredFolders.Contains(entry.Name))
                {
                    Add(hash, below, isRoot: false);
                }

                continue;
            }

            var content = File.ReadAllBytes(entry.FullName);
            hash.AppendData(Encoding.UTF8.GetBytes(entry.Name));
            hash.AppendData(BitConverter.GetBytes(content.LongLength));
            hash.AppendData(content);
        }
    }
}
