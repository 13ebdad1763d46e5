using System.Buffers;
using System.Security.Cryptography;

namespace Waverless.Kv;

/// <summary>The bytes of a large payload before they are in a blob. Not thread-safe.</summary>
/// <remarks>
/// A commit can be repeated, also in another partition, and an idempotency key needs the hash first. A stream
/// is therefore received into a temporary file.
/// </remarks>
internal sealed class PayloadContent : IDisposable
{
    private const int BufferBytes = 64 * 1024;

    private ReadOnlyMemory<byte> _bytes;
    private Stream? _source;
    private Stream? _file;
    private byte[]? _hash;

    /// <param name="bytes">The content, or the bytes that have been read from the stream.</param>
    /// <param name="rest">The stream, which stays open. Null if the bytes are complete.</param>
    public PayloadContent(ReadOnlyMemory<byte> bytes, Stream? rest = null)
    {
        _bytes = bytes;
        _source = rest;
        Length = bytes.Length;
    }

    /// <inheritdoc cref="Events.PayloadRef.IsAttachment"/>
    public bool IsAttachment { get; init; }

    public long Length { get; private set; }

    /// <summary>Whether the sender's stream is no longer needed.</summary>
    public bool IsReceived => _source is null;

    /// <summary>The SHA-256 of received content.</summary>
    public ReadOnlySpan<byte> Hash => _hash ??= SHA256.HashData(_bytes.Span);

    /// <summary>Reads a stream, unless it has more than a number of bytes.</summary>
    /// <returns>The bytes of a short stream, or else no bytes and the content.</returns>
    public static async ValueTask<(ReadOnlyMemory<byte> Bytes, PayloadContent? Content)> BeginAsync(
        Stream stream,
        int bytesMax,
        CancellationToken ct
    )
    {
        var start = new ArrayBufferWriter<byte>();
        while (start.WrittenCount <= bytesMax)
        {
            var count = await stream.ReadAsync(start.GetMemory(4096), ct);
            if (count == 0)
            {
                return (start.WrittenMemory, null);
            }

            start.Advance(count);
        }

        return (default, new(start.WrittenMemory, stream));
    }

    /// <summary>Reads the sender's stream to its end, or until its length exceeds a limit.</summary>
    /// <param name="files">Holds the content. Null to keep it in memory.</param>
    /// <param name="bytesMax">The limit. The caller must refuse longer content.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async ValueTask ReceiveAsync(IScratchFiles? files, long bytesMax, CancellationToken ct)
    {
        if (_source is null)
        {
            return;
        }

        _file = files?.CreateTemporary() ?? new MemoryStream();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(_bytes.Span);
        await _file.WriteAsync(_bytes, ct);
        var buffer = new byte[BufferBytes];
        while (Length <= bytesMax && await _source.ReadAsync(buffer, ct) is > 0 and var count)
        {
            hash.AppendData(buffer, 0, count);
            await _file.WriteAsync(buffer.AsMemory(0, count), ct);
            Length += count;
        }

        _hash = hash.GetHashAndReset();
        _bytes = default;
        _source = null;
        if (files is null)
        {
            _bytes = ((MemoryStream)_file).GetBuffer().AsMemory(0, (int)Length);
            _file = null;
        }
    }

    /// <summary>Returns some bytes, followed by the received content.</summary>
    public byte[] After(ReadOnlySpan<byte> start)
    {
        var all = new byte[start.Length + Length];
        start.CopyTo(all);
        _bytes.CopyTo(all.AsMemory(start.Length));
        _file?.Position = 0;
        _file?.ReadExactly(all.AsSpan(start.Length));
        return all;
    }

    /// <summary>Passes received content to a writer, piece by piece.</summary>
    public async ValueTask CopyToAsync(
        Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> write,
        CancellationToken ct
    )
    {
        if (_file is null)
        {
            await write(_bytes, ct);
            return;
        }

        _file.Position = 0;
        var buffer = new byte[BufferBytes];
        while (await _file.ReadAsync(buffer, ct) is > 0 and var count)
        {
            await write(buffer.AsMemory(0, count), ct);
        }
    }

    public void Dispose() => _file?.Dispose();
}
