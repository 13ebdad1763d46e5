using System.Text;

namespace Waverless.Apps.Packaging;

/// <summary>Reads zip files from untrusted sources.</summary>
/// <remarks>
/// The reader rejects files that other zip readers could interpret differently. Each entry's header
/// must match the central directory, sizes must be correct, and entries must not overlap.
/// </remarks>
internal static class ZipReader
{
    public static void Read(ReadOnlyMemory<byte> zip, PackageContent content)
    {
        if (zip.Length > content.Limits.ArchiveBytesMax)
        {
            var reason = $"The zip is larger than {content.Limits.ArchiveBytesMax} bytes.";
            throw content.CreateError(PackageProblem.TooLarge, null, reason);
        }

        var directory = ZipDirectory.Find(zip.Span, content);
        var entries = new List<ZipEntry>();
        var at = directory.Offset;
        for (var i = 0; i < directory.Count; i++)
        {
            entries.Add(ZipEntry.Read(zip.Span, ref at, directory.End, content));
        }

        if (at != directory.End)
        {
            const string Reason = "The zip's central directory has data after its last entry.";
            throw content.CreateError(PackageProblem.Corrupt, null, Reason);
        }

        var layout = PackageLayout.Of(entries.ConvertAll(entry => entry.Path), content.IsRestored);
        foreach (var entry in entries)
        {
            if (layout.PathOf(entry.Path) is { } path)
            {
                content.RegisterPath(path, entry.IsFolder);
            }
        }

        var used = 0;
        foreach (var entry in entries.OrderBy(entry => entry.HeaderOffset))
        {
            var body = Locate(zip.Span, entry, used, directory.Offset, content);
            used = body.End.Value;
            if (!entry.IsFolder && layout.PathOf(entry.Path) is { } path)
            {
                Add(path, entry, ZipInflater.Read(zip[body], entry, content), content);
            }
        }
    }

    private static void Add(
        string path,
        ZipEntry entry,
        ReadOnlyMemory<byte> bytes,
        PackageContent content
    )
    {
        if (!entry.IsLink)
        {
            content.Add(path, bytes);
        }
        else if (bytes.Length <= EntryLink.TargetBytesMax)
        {
            content.AddLink(path, Encoding.UTF8.GetString(bytes.Span));
        }
        else
        {
            throw Corrupt(content, entry, "The entry is a link whose target path is too long.");
        }
    }

    /// <summary>
    /// Returns the range of an entry's data, which follows the entry's own header.
    /// </summary>
    private static Range Locate(
        ReadOnlySpan<byte> zip,
        ZipEntry entry,
        int used,
        int end,
        PackageContent content
    )
    {
        var at = entry.HeaderOffset;
        if (at < used || at > end - ZipLayout.LocalHeaderLength)
        {
            throw Corrupt(content, entry, "The data overlaps another entry or is outside the zip.");
        }

        var header = zip[at..end];
        var name = header.Slice(ZipLayout.LocalHeaderLength);
        var nameLength = ZipLayout.UInt16(header, ZipLayout.LocalNameLength);
        var extraLength = ZipLayout.UInt16(header, ZipLayout.LocalExtraLength);
        if (
            ZipLayout.UInt32(header, 0) != ZipLayout.LocalSignature
            || nameLength > name.Length
            || !name[..nameLength].SequenceEqual(entry.Name)
            || ZipLayout.UInt16(header, ZipLayout.LocalMethod) != entry.Method
        )
        {
            throw Corrupt(
                content,
                entry,
                "The entry's header does not match the central directory."
            );
        }

        var start = (long)at + ZipLayout.LocalHeaderLength + nameLength + extraLength;
        if (start + entry.CompressedLength > end)
        {
            throw Corrupt(content, entry, "The data is truncated.");
        }

        return (int)start..(int)(start + entry.CompressedLength);
    }

    private static PackageException Corrupt(
        PackageContent content,
        ZipEntry entry,
        string reason
    ) => content.CreateError(PackageProblem.Corrupt, entry.Path, reason);
}
