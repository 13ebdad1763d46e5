using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Wasm.Engine;

namespace Waverless.Wasm.Modules;

/// <summary>Reads and writes the file format of a cached module.</summary>
/// <remarks>
/// The header contains, in order: a magic number, the data length, the engine fingerprint, the
/// SHA-256 hash of the module, the SHA-256 hash of the rest of the file, and the metadata length. The
/// data consists of the metadata and the machine code.
/// </remarks>
internal static class CacheEntry
{
    internal const int HeaderBytes = 8 + 8 + EngineFingerprint.Length + HashBytes + HashBytes + 8;
    private const int HashBytes = SHA256.HashSizeInBytes;
    private const int FingerprintAt = 16;
    private const int SourceAt = FingerprintAt + EngineFingerprint.Length;
    private const int ContentHashAt = SourceAt + HashBytes;
    private const int MetadataLengthAt = ContentHashAt + HashBytes;

    private static ReadOnlySpan<byte> Magic => "wvlscwa2"u8;

    internal static void WriteHeader(
        Span<byte> header,
        string fingerprint,
        ReadOnlySpan<byte> sourceHash,
        ReadOnlySpan<byte> metadata,
        ReadOnlySpan<byte> code
    )
    {
        Magic.CopyTo(header);
        BinaryPrimitives.WriteInt64LittleEndian(header[8..], metadata.Length + (long)code.Length);
        Encoding.ASCII.GetBytes(fingerprint, header[FingerprintAt..]);
        sourceHash.CopyTo(header[SourceAt..]);
        BinaryPrimitives.WriteInt64LittleEndian(header[MetadataLengthAt..], metadata.Length);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(header[MetadataLengthAt..HeaderBytes]);
        hash.AppendData(metadata);
        hash.AppendData(code);
        hash.GetHashAndReset(header[ContentHashAt..]);
    }

    /// <summary>
    /// Returns the machine code in an entry. If the entry is invalid, <paramref name="refusal"/>
    /// contains the reason.
    /// </summary>
    internal static ReadOnlySpan<byte> Open(
        ReadOnlySpan<byte> entry,
        string fingerprint,
        ReadOnlySpan<byte> sourceHash,
        out byte[] metadata,
        out string? refusal
    )
    {
        metadata = [];
        refusal = ValidateHeader(entry, fingerprint, sourceHash);
        if (refusal is not null)
        {
            return [];
        }

        Span<byte> hash = stackalloc byte[HashBytes];
        SHA256.HashData(entry[MetadataLengthAt..], hash);
        if (!hash.SequenceEqual(entry.Slice(ContentHashAt, HashBytes)))
        {
            refusal = "its content does not match its hash";
            return [];
        }

        var content = entry[HeaderBytes..];
        var metadataBytes = BinaryPrimitives.ReadInt64LittleEndian(entry[MetadataLengthAt..]);
        if ((ulong)metadataBytes > (ulong)content.Length)
        {
            refusal = "its metadata cannot be read";
            return [];
        }

        metadata = content[..(int)metadataBytes].ToArray();
        return content[(int)metadataBytes..];
    }

    private static string? ValidateHeader(
        ReadOnlySpan<byte> entry,
        string fingerprint,
        ReadOnlySpan<byte> sourceHash
    )
    {
        if (entry.Length < HeaderBytes || !entry.StartsWith(Magic))
        {
            return "it is not a cache entry";
        }

        if (BinaryPrimitives.ReadInt64LittleEndian(entry[8..]) != entry.Length - HeaderBytes)
        {
            return "its length is wrong";
        }

        Span<byte> expected = stackalloc byte[EngineFingerprint.Length];
        Encoding.ASCII.GetBytes(fingerprint, expected);
        if (!entry.Slice(FingerprintAt, expected.Length).SequenceEqual(expected))
        {
            return "it was compiled for a different engine";
        }

        return entry.Slice(SourceAt, HashBytes).SequenceEqual(sourceHash)
            ? null
            : "it was compiled from a different module";
    }
}
