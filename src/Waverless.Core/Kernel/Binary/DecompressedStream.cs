using System.IO.Compression;

namespace Waverless.Binary;

/// <summary>
/// Decompresses a body or file. Throws <see cref="IOException"/> if the body is invalid or truncated.
/// </summary>
/// <remarks>
/// The .NET decompressors do not report truncated input, so this class detects it.
/// <para>
/// Brotli and zlib: the body is truncated if the decompressor reads past its end.
/// </para>
/// <para>
/// Gzip: the decompressor always reads past the end, so this class appends a small gzip stream with
/// known content. The body is complete only if that content is decompressed correctly.
/// </para>
/// </remarks>
internal sealed class DecompressedStream : ReadStream
{
    private static readonly byte[] _probe = "end of the body"u8.ToArray();
    private static readonly byte[] _probeMember = Compress(_probe);

    private readonly CompressedStream _compressed;
    private readonly Stream _decompressed;
    private readonly string _encoding;
    private bool _hasEnded;

    private DecompressedStream(CompressedStream packed, Stream unpacked, string encoding)
    {
        _compressed = packed;
        _decompressed = unpacked;
        _encoding = encoding;
    }

    /// <summary>
    /// Opens a body for decompression. Returns null if the encoding is not supported.
    /// </summary>
    /// <param name="body">The compressed body.</param>
    /// <param name="encoding">Value of the Content-Encoding header.</param>
    public static DecompressedStream? Open(Stream body, string encoding)
    {
        var packed = new CompressedStream(body);
        Stream? unpacked = encoding.ToLowerInvariant() switch
        {
            "gzip" or "x-gzip" => new GZipStream(packed, CompressionMode.Decompress),
            "br" => new BrotliStream(packed, CompressionMode.Decompress),
            "deflate" => new ZLibStream(packed, CompressionMode.Decompress),
            _ => null,
        };
        return unpacked is null ? null : new DecompressedStream(packed, unpacked, encoding);
    }

    /// <summary>Reads decompressed data. Returns 0 at the end of the body.</summary>
    /// <exception cref="IOException">
    /// The body is truncated, or is not compressed with the declared encoding.
    /// </exception>
    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        if (_hasEnded)
        {
            return 0;
        }

        try
        {
            var count = await _decompressed.ReadAsync(buffer, cancellationToken);
            if (count > 0 || buffer.IsEmpty)
            {
                return count;
            }

            _hasEnded = true;
            return await IsCompleteAsync(cancellationToken)
                ? 0
                : throw new InvalidDataException("The body ends too early.");
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException)
        {
            throw new IOException(
                $"The compressed data is truncated or does not match the encoding '{_encoding}' "
                    + "in the Content-Encoding header.",
                e
            );
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _decompressed.Dispose();
        }

        base.Dispose(disposing);
    }

    private async ValueTask<bool> IsCompleteAsync(CancellationToken ct)
    {
        if (_decompressed is not GZipStream || !_compressed.HasEnded)
        {
            return !_compressed.HasEnded;
        }

        _compressed.Append(_probeMember);
        var read = new byte[_probe.Length];
        var count = await _decompressed.ReadAtLeastAsync(read, read.Length, false, ct);
        return count == read.Length && read.AsSpan().SequenceEqual(_probe);
    }

    private static byte[] Compress(byte[] content)
    {
        var member = new MemoryStream();
        using (var packer = new GZipStream(member, CompressionMode.Compress))
        {
            packer.Write(content);
        }

        return member.ToArray();
    }
}

/// <summary>
/// Passes a compressed body to its decompressor and records whether the decompressor read past the
/// end. Extra bytes can then be appended to check whether the body was truncated.
/// </summary>
internal sealed class CompressedStream(Stream body) : ReadStream
{
    private ReadOnlyMemory<byte> _appended;

    /// <summary>Whether the decompressor has asked for bytes after the end of the body.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Appends bytes that the decompressor reads next. The body must have ended.</summary>
    public void Append(ReadOnlyMemory<byte> bytes) => _appended = bytes;

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        if (!HasEnded)
        {
            var read = await body.ReadAsync(buffer, cancellationToken);
            HasEnded = read == 0 && !buffer.IsEmpty;
            return read;
        }

        var count = Math.Min(buffer.Length, _appended.Length);
        _appended[..count].CopyTo(buffer);
        _appended = _appended[count..];
        return count;
    }
}
