using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Waverless.Apps.Packaging;

/// <summary>
/// Computes the content hash of a package. The hash does not depend on how the files were packed.
/// </summary>
/// <remarks>
/// Files are hashed in path order, each with a length prefix. The parsed manifest is also hashed,
/// because an app made of delegates has no manifest file.
/// </remarks>
internal static class PackageHash
{
    private const string Version = "waverless-package-1";

    public static string Compute(
        AppManifest manifest,
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files,
        IEnumerable<KeyValuePair<string, string>> links
    )
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Append(hash, Encoding.UTF8.GetBytes(Version));
        Append(hash, Encoding.UTF8.GetBytes(manifest.Name));
        Append(hash, Encoding.UTF8.GetBytes(ManifestText.Describe(manifest)));
        foreach (var path in files.Keys.Order(StringComparer.Ordinal))
        {
            Append(hash, Encoding.UTF8.GetBytes(path));
            Append(hash, files[path].Span);
        }

        foreach (var (path, target) in links)
        {
            Append(hash, "link"u8);
            Append(hash, Encoding.UTF8.GetBytes(path));
            Append(hash, Encoding.UTF8.GetBytes(target));
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    private static void Append(IncrementalHash hash, ReadOnlySpan<byte> part)
    {
        Span<byte> length = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(length, part.Length);
        hash.AppendData(length);
        hash.AppendData(part);
    }
}
