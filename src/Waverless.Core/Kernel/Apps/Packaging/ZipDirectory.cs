namespace Waverless.Apps.Packaging;

/// <summary>
/// Position and size of a zip's central directory, read from the record at the end of the zip.
/// </summary>
internal readonly record struct ZipDirectory(int Offset, int End, int Count)
{
    public static ZipDirectory Find(ReadOnlySpan<byte> zip, PackageContent content)
    {
        var at = FindEnd(zip);
        if (at < 0)
        {
            const string Reason = "The content is not a zip, or the zip is truncated.";
            throw content.CreateError(PackageProblem.Corrupt, null, Reason);
        }

        var end = zip[at..];
        var count = ZipLayout.UInt16(end, ZipLayout.EndCount);
        var length = ZipLayout.UInt32(end, ZipLayout.EndDirectoryLength);
        var offset = ZipLayout.UInt32(end, ZipLayout.EndDirectoryOffset);
        if (count == ushort.MaxValue || length == uint.MaxValue || offset == uint.MaxValue)
        {
            const string Reason = "The zip uses the zip64 format, which is not supported.";
            throw content.CreateError(PackageProblem.Unsupported, null, Reason);
        }

        if (
            ZipLayout.UInt16(end, ZipLayout.EndDisk) != 0
            || ZipLayout.UInt16(end, ZipLayout.EndDirectoryDisk) != 0
            || ZipLayout.UInt16(end, ZipLayout.EndDiskCount) != count
        )
        {
            const string Reason = "Multi-volume zip files are not supported.";
            throw content.CreateError(PackageProblem.Unsupported, null, Reason);
        }

        if ((long)offset + length != at)
        {
            const string Reason =
                "The zip's central directory is not at the position given in its end record.";
            throw content.CreateError(PackageProblem.Corrupt, null, Reason);
        }

        return new ZipDirectory((int)offset, at, count);
    }

    /// <summary>
    /// Returns the position of the end record, or -1 if there is none. The record states the length
    /// of the archive's comment, and exactly that many bytes must follow the record.
    /// </summary>
    private static int FindEnd(ReadOnlySpan<byte> zip)
    {
        var lowest = Math.Max(0, zip.Length - ZipLayout.EndLength - ushort.MaxValue);
        for (var at = zip.Length - ZipLayout.EndLength; at >= lowest; at--)
        {
            var record = zip[at..];
            if (
                ZipLayout.UInt32(record, 0) == ZipLayout.EndSignature
                && ZipLayout.UInt16(record, ZipLayout.EndCommentLength)
                    == record.Length - ZipLayout.EndLength
            )
            {
                return at;
            }
        }

        return -1;
    }
}
