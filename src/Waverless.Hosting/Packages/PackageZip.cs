using System.IO.Compression;
using System.Text;
using Waverless.Apps;

namespace Waverless.Hosting.Packages;

/// <summary>Reads and writes the uncompressed zip files in which a node stores packages.</summary>
internal static class PackageZip
{
    /// <summary>
    /// UNIX file mode of a symbolic link. Zip entries store it in the upper 16 bits of their
    /// attributes.
    /// </summary>
    private const int UnixLink = 0xA1FF;

    /// <summary>Comment of a stored version that has today's rules. No hash covers the comment.</summary>
    private const string CurrentRules = "waverless 2";

    /// <summary>
    /// The highest package limits that the zip format and the maximum array length allow. Stricter
    /// limits are not needed here, because a node checks each package when it is uploaded.
    /// </summary>
    public static readonly PackageLimits Limits = new()
    {
        ArchiveBytesMax = Array.MaxLength,
        TotalBytesMax = Array.MaxLength,
        FileBytesMax = Array.MaxLength,
        EntriesMax = ushort.MaxValue,
    };

    public static byte[] Pack(AppPackage package)
    {
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            zip.Comment = package.Manifest.IsEarlierUpload ? null : CurrentRules;
            foreach (
                var (path, content) in package.Files.OrderBy(f => f.Key, StringComparer.Ordinal)
            )
            {
                using var entry = zip.CreateEntry(path, CompressionLevel.NoCompression).Open();
                entry.Write(content.Span);
            }

            foreach (var (path, target) in package.Links)
            {
                var link = zip.CreateEntry(path, CompressionLevel.NoCompression);
                link.ExternalAttributes = UnixLink << 16;
                using var entry = link.Open();
                entry.Write(Encoding.UTF8.GetBytes(target));
            }
        }

        return bytes.ToArray();
    }

    /// <summary>Reads a package from the content of a zip file.</summary>
    /// <exception cref="AppRejectedException">The zip file is not a valid package.</exception>
    public static AppPackage Unpack(byte[] zip, string app)
    {
        var package = AppPackageReader.FromZip(zip, app, Limits, isRestored: true, isStored: true);
        using var archive = new ZipArchive(new MemoryStream(zip));
        return archive.Comment == CurrentRules ? package : package.AsEarlierUpload();
    }
}
