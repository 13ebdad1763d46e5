using System.IO.Compression;
using System.Runtime.InteropServices;

namespace Waverless.Apps.Packaging;

/// <summary>
/// Decompresses zip entries. Stops with an error as soon as an entry exceeds its declared size or a
/// limit.
/// </summary>
internal static class ZipInflater
{
    /// <summary>Size in bytes up to which the compression ratio is not checked.</summary>
    private const int RatioFreeBytes = 1 << 20;

    private const int ChunkLength = 64 << 10;

    public static ReadOnlyMemory<byte> Read(
        ReadOnlyMemory<byte> packed,
        ZipEntry entry,
        PackageContent content
    )
    {
        if (entry.Length > content.NextFileBytesMax)
        {
            throw content.TooLarge(entry.Path);
        }

        var bytes = entry.Method == ZipLayout.Stored ? packed : Inflate(packed, entry, content);
        if (bytes.Length != entry.Length)
        {
            var reason =
                $"The entry's size is {bytes.Length} bytes, but the zip's directory says {entry.Length}.";
            throw content.CreateError(PackageProblem.Corrupt, entry.Path, reason);
        }

        return Crc32.Compute(bytes.Span) == entry.Crc
            ? bytes
            : throw content.CreateError(
                PackageProblem.Corrupt,
                entry.Path,
                "The checksum is wrong."
            );
    }

    private static ReadOnlyMemory<byte> Inflate(
        ReadOnlyMemory<byte> packed,
        ZipEntry entry,
        PackageContent content
    )
    {
        // The buffer grows with the decompressed data, so a false size in a header cannot cause a
        // large allocation.
        var unpacked = new MemoryStream();
        using var inflater = new DeflateStream(AsStream(packed), CompressionMode.Decompress);
        var chunk = new byte[ChunkLength];
        while (ReadChunk(inflater, chunk, entry, content) is > 0 and var read)
        {
            unpacked.Write(chunk, 0, read);
            if (unpacked.Length > content.NextFileBytesMax || unpacked.Length > entry.Length)
            {
                throw unpacked.Length > content.NextFileBytesMax
                    ? content.TooLarge(entry.Path)
                    : content.CreateError(
                        PackageProblem.Corrupt,
                        entry.Path,
                        $"The entry has more than the {entry.Length} bytes given in the zip's directory."
                    );
            }

            if (
                unpacked.Length > RatioFreeBytes
                && unpacked.Length / Math.Max(packed.Length, 1) >= content.Limits.RatioMax
            )
            {
                var reason =
                    $"The compression ratio is higher than the limit of {content.Limits.RatioMax}.";
                throw content.CreateError(PackageProblem.TooLarge, entry.Path, reason);
            }
        }

        return unpacked.GetBuffer().AsMemory(0, (int)unpacked.Length);
    }

    private static int ReadChunk(
        DeflateStream inflater,
        byte[] chunk,
        ZipEntry entry,
        PackageContent content
    )
    {
        try
        {
            return inflater.Read(chunk);
        }
        catch (InvalidDataException fault)
        {
            const string Reason = "The compressed data is corrupt.";
            throw content.CreateError(PackageProblem.Corrupt, entry.Path, Reason, fault);
        }
    }

    private static MemoryStream AsStream(ReadOnlyMemory<byte> packed) =>
        MemoryMarshal.TryGetArray(packed, out var array)
            ? new MemoryStream(array.Array!, array.Offset, array.Count, writable: false)
            : new MemoryStream(packed.ToArray(), writable: false);
}
