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
    private const int BufferBytes = 2048;

    public static string Compute(
        AppManifest manifest,
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files,
        IEnumerable<KeyValuePair<string, string>> links
    )
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var parts = new PartWriter(hash, stackalloc byte[BufferBytes]);
        parts.Append(Encoding.UTF8.GetBytes(Version));
        parts.Append(Encoding.UTF8.GetBytes(manifest.Name));
        parts.Append(Encoding.UTF8.GetBytes(ManifestText.Describe(manifest)));
        foreach (var path in files.Keys.Order(StringComparer.Ordinal))
        {
            parts.Append(Encoding.UTF8.GetBytes(path));
            parts.Append(files[path].Span);
        }

        foreach (var (path, target) in links)
        {
            parts.Append("link"u8);
            parts.Append(Encoding.UTF8.GetBytes(path));
            parts.Append(Encoding.UTF8.GetBytes(target));
        }

        parts.Flush();
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Combines small parts, because each call of the native hash has a fixed cost.</summary>
    private ref struct PartWriter(IncrementalHash hash, Span<byte> buffer)
    {
        private readonly Span<byte> _buffer = buffer;
        private int _used;

        public void Append(scoped ReadOnlySpan<byte> part)
        {
            Span<byte> length = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(length, part.Length);
            Write(length);
            Write(part);
        }

        public void Flush()
        {
            hash.AppendData(_buffer[.._used]);
            _used = 0;
        }

        private void Write(scoped ReadOnlySpan<byte> bytes)
        {
            if (bytes.TryCopyTo(_buffer[_used..]))
            {
                _used += bytes.Length;
            }
            else
            {
                Flush();
                hash.AppendData(bytes);
            }
        }
    }
}
