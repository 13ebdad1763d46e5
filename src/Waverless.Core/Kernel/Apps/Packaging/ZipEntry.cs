namespace Waverless.Apps.Packaging;

/// <summary>An entry in the central directory of a zip.</summary>
internal sealed record ZipEntry(
    byte[] Name,
    string Path,
    ushort Method,
    uint Crc,
    uint CompressedLength,
    uint Length,
    int HeaderOffset
)
{
    private const int UnixTypeMask = 0xF000;
    private const int UnixFolder = 0x4000;
    private const int UnixFile = 0x8000;
    private const int UnixLink = 0xA000;

    public bool IsFolder => Path.EndsWith('/');

    /// <summary>
    /// Whether the entry is a symbolic link. Its content is then the target path.
    /// </summary>
    public bool IsLink { get; private init; }

    /// <summary>
    /// Reads the entry at a position and advances the position to the next entry.
    /// </summary>
    public static ZipEntry Read(ReadOnlySpan<byte> zip, ref int at, int end, PackageContent content)
    {
        var header = zip[at..end];
        if (
            header.Length < ZipLayout.EntryHeaderLength
            || ZipLayout.UInt32(header, 0) != ZipLayout.EntrySignature
        )
        {
            throw Truncated(content);
        }

        var nameLength = ZipLayout.UInt16(header, ZipLayout.EntryNameLength);
        var length =
            ZipLayout.EntryHeaderLength
            + nameLength
            + ZipLayout.UInt16(header, ZipLayout.EntryExtraLength)
            + ZipLayout.UInt16(header, ZipLayout.EntryCommentLength);
        if (length > header.Length)
        {
            throw Truncated(content);
        }

        at += length;
        var name = header.Slice(ZipLayout.EntryHeaderLength, nameLength);
        var extraLength = ZipLayout.UInt16(header, ZipLayout.EntryExtraLength);
        var extra = header.Slice(ZipLayout.EntryHeaderLength + nameLength, extraLength);
        var path = EntryPath.Normalize(EntryName.Decode(name, extra, out var codePage));
        if (codePage is not null)
        {
            content.Warn(
                $"The name of the entry '{EntryPath.Format(path)}' is not Unicode and was decoded with "
                    + $"code page {codePage}; use a UTF-8 name if functions open this file."
            );
        }

        var offset = ZipLayout.UInt32(header, ZipLayout.EntryOffset);
        var entry = new ZipEntry(
            name.ToArray(),
            path,
            ZipLayout.UInt16(header, ZipLayout.EntryMethod),
            ZipLayout.UInt32(header, ZipLayout.EntryCrc),
            ZipLayout.UInt32(header, ZipLayout.EntryCompressed),
            ZipLayout.UInt32(header, ZipLayout.EntryLength),
            (int)Math.Min(offset, int.MaxValue)
        )
        {
            IsLink = (UnixMode(header) & UnixTypeMask) == UnixLink,
        };
        entry.ThrowIfUnsupported(header, content);
        entry.ThrowIfSpecialFile(header, content);
        return entry;
    }

    private void ThrowIfUnsupported(ReadOnlySpan<byte> header, PackageContent content)
    {
        var flags = ZipLayout.UInt16(header, ZipLayout.EntryFlags);
        if ((flags & (ZipLayout.FlagEncrypted | ZipLayout.FlagStrongEncryption)) != 0)
        {
            const string Reason = "The entry is encrypted. Encryption is not supported.";
            throw content.CreateError(PackageProblem.Unsupported, Path, Reason);
        }

        if (Method is not (ZipLayout.Stored or ZipLayout.Deflated))
        {
            var reason = $"The compression method is {Method}; expected stored or deflated.";
            throw content.CreateError(PackageProblem.Unsupported, Path, reason);
        }

        if (
            CompressedLength == uint.MaxValue
            || Length == uint.MaxValue
            || HeaderOffset == int.MaxValue
            || ZipLayout.UInt16(header, ZipLayout.EntryDisk) != 0
        )
        {
            const string Reason = "The entry uses the zip64 format or is on another volume.";
            throw content.CreateError(PackageProblem.Unsupported, Path, Reason);
        }
    }

    private void ThrowIfSpecialFile(ReadOnlySpan<byte> header, PackageContent content)
    {
        var type = UnixMode(header) & UnixTypeMask;
        if (type != 0 && type != (IsFolder ? UnixFolder : UnixFile) && !(IsLink && !IsFolder))
        {
            const string Reason = "The entry is a special file, not a regular file or a folder.";
            throw content.CreateError(PackageProblem.NotRegularFile, Path, Reason);
        }

        if (IsFolder && (Length != 0 || Method != ZipLayout.Stored && CompressedLength > 2))
        {
            const string Reason = "The entry is a folder but has content.";
            throw content.CreateError(PackageProblem.Corrupt, Path, Reason);
        }
    }

    /// <summary>
    /// Returns the UNIX file mode, or 0 if the zip was created on another system.
    /// </summary>
    private static int UnixMode(ReadOnlySpan<byte> header) =>
        ZipLayout.UInt16(header, ZipLayout.EntryAttributes + sizeof(ushort));

    private static PackageException Truncated(PackageContent content) =>
        content.CreateError(
            PackageProblem.Corrupt,
            null,
            "The zip's central directory is truncated."
        );
}
