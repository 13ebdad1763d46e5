using System.Buffers;
using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>
/// Provides random read access to a key's value, which can be a blob or a regular value. The content
/// does not change while the reader is open, even if the key is changed or deleted. The store keeps the
/// content until the reader is disposed, unless the key is erased. Not thread-safe.
/// </summary>
public sealed class KvBlobReader : IDisposable
{
    // Guards against disposal during a read. The reader is disposed when its invocation ends, but a
    // cancelled function may still be reading.
    private readonly Lock _lock = new();
    private readonly IReadSnapshot _snapshot;
    private readonly BlobBuffer _buffer = new();
    private bool _isDisposed;
    private readonly KvKey _key;
    private readonly BlobDescriptor? _descriptor;
    private ReadOnlyMemory<byte> _chunk;
    private long _chunkNumber = -1;

    internal KvBlobReader(
        IReadSnapshot snapshot,
        KvKey key,
        ulong number,
        ReadOnlyMemory<byte> value,
        BlobHeaders headers
    )
    {
        (_snapshot, _key, Number, _chunk) = (snapshot, key, number, value);
        _descriptor = BlobDescriptor.Decode(value.Span);
        Length = _descriptor?.Length ?? value.Length;
        BytesLoaded = value.Length;
        (ContentType, FileName) = headers;
    }

    /// <summary>Length of the blob in bytes.</summary>
    public long Length { get; }

    /// <summary>Revision number of the commit that wrote the value.</summary>
    public ulong Number { get; }

    /// <summary>The id of a blob, or a regular value. Unlike the revision, it survives a move.</summary>
    internal ReadOnlySpan<byte> Identity => _descriptor is { } blob ? blob.Id.Span : _chunk.Span;

    internal bool IsDisposed => _isDisposed;

    /// <summary>Id of the blob. Null for a regular value.</summary>
    internal KvKey? BlobId => _descriptor?.Id;

    /// <summary>Number of bytes that were read from the store.</summary>
    internal long BytesLoaded { get; private set; }

    /// <summary>
    /// Content type that was stored with the blob, for example <c>image/png</c>. Null if there is
    /// none.
    /// </summary>
    public string? ContentType { get; }

    /// <summary>
    /// File name that was stored with the blob, for example <c>cat.png</c>. It is used for downloads.
    /// Null if there is none.
    /// </summary>
    public string? FileName { get; }

    /// <summary>
    /// Returns the content as a read-only stream that supports seeking. Disposing the stream
    /// disposes the reader.
    /// </summary>
    public Stream AsStream() => new BlobStream(this);

    /// <summary>Reads bytes from a position.</summary>
    /// <param name="offset">Zero-based position of the first byte.</param>
    /// <param name="into">Receives the bytes.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>
    /// Number of bytes that were read. Can be less than requested at the end of a chunk. 0 at the
    /// end of the blob.
    /// </returns>
    /// <exception cref="StorageException">
    /// The store is closed or failed. <c>Corrupted</c>: a chunk of the blob is missing or damaged.
    /// </exception>
    public async ValueTask<int> ReadAsync(
        long offset,
        Memory<byte> into,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        if (offset >= Length || into.IsEmpty)
        {
            return 0;
        }

        if (_descriptor is not { } descriptor)
        {
            return Copy(offset, into);
        }

        using var use = _buffer.Use(this);
        await LoadAsync(descriptor, offset / descriptor.ChunkBytes, ct);
        return Copy(offset % descriptor.ChunkBytes, into);
    }

    /// <summary>Copies a part of the blob to a stream.</summary>
    /// <param name="to">Stream that receives the bytes.</param>
    /// <param name="offset">Zero-based position of the first byte.</param>
    /// <param name="count">Maximum number of bytes to copy.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">See <see cref="ReadAsync"/>.</exception>
    public async Task CopyToAsync(
        Stream to,
        long offset = 0,
        long count = long.MaxValue,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(to);
        var buffer = ArrayPool<byte>.Shared.Rent(BlobStore.ChunkBytes);
        try
        {
            while (count > 0)
            {
                var part = buffer.AsMemory(0, (int)Math.Min(buffer.Length, count));
                var read = await ReadAsync(offset, part, ct);
                if (read == 0)
                {
                    return;
                }

                await to.WriteAsync(part[..read], ct);
                offset += read;
                count -= read;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Closes the reader, so that the store can delete outdated content.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _snapshot.Dispose();
        }

        _buffer.Close();
    }

    private int Copy(long inChunk, Memory<byte> into)
    {
        var count = (int)Math.Min(into.Length, _chunk.Length - inChunk);
        _chunk.Slice((int)inChunk, count).CopyTo(into);
        return count;
    }

    private async ValueTask LoadAsync(BlobDescriptor descriptor, long number, CancellationToken ct)
    {
        if (_chunkNumber == number)
        {
            return;
        }

        _chunkNumber = -1;
        _buffer.Clear();
        var key = new KvKey(BlobKeys.Chunk(descriptor.Id.Span, (uint)number));
        ValueTask<KvRead> reading;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            reading = _snapshot.GetAsync(key, KeyArea.System, _buffer, ct);
        }

        var read = await reading;
        var expected = Math.Min(descriptor.ChunkBytes, Length - number * descriptor.ChunkBytes);
        if (!read.Found || read.Length != expected)
        {
            throw new StorageException(
                StorageError.Corrupted,
                $"storage: chunk {number} of the blob '{_key}' has {read.Length} bytes, expected "
                    + $"{expected}"
            );
        }

        BytesLoaded += read.Length;
        _chunk = _buffer.Written;
        _chunkNumber = number;
    }
}
