using System.Buffers;
using Waverless.Concurrency;
using Waverless.Diagnostics;

namespace Waverless.Kv;

/// <summary>
/// Writes a blob in chunks. The blob becomes visible when you commit a batch that contains it. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// Dispose the writer after the commit, because disposal deletes an uncommitted blob. If a function
/// opened the writer, the blob is kept until the function ends, and the function fails unless it has set the
/// blob or called <see cref="Discard"/>.
/// </remarks>
public sealed class KvBlobWriter : IAsyncDisposable
{
    private readonly BlobStore _blobs;
    private readonly PartitionId _partition;
    private readonly KvKey _key;
    private readonly KvKey _id;
    private readonly BlobBuffer _buffer;
    private uint _chunks;

    // The commit with the chunks that are not stored yet, and the number of chunks that still fit into it.
    private Commit? _pending;
    private int _room;

    // Set before the last chunk, which can be short, is added.
    private bool _hasEnded;
    private bool _hasOwner;
    private long _lastCommit;
    private readonly bool _isFromInvocation;
    private bool _isDisposed;
    private bool _isGivenUp;
    private int _isReleased;
    private KvBlob? _blob;
    private KvKey? _name;

    internal KvBlobWriter(
        BlobStore blobs,
        PartitionId partition,
        KvKey key,
        KvKey id,
        bool isOfInvocation
    )
    {
        (_blobs, _partition, _key, _id) = (blobs, partition, key, id);
        _isFromInvocation = isOfInvocation;
        _buffer = new BlobBuffer(blobs.Batches);
    }

    /// <summary>Number of bytes written so far.</summary>
    public long Length { get; private set; }

    /// <summary>
    /// Content type that is stored with the blob, for example <c>image/png</c>. At most 1,024
    /// characters. Set it before the blob is complete.
    /// </summary>
    /// <value>Default: null.</value>
    /// <exception cref="ArgumentException">
    /// The value is too long or contains control characters.
    /// </exception>
    public string? ContentType
    {
        get;
        set => field = BlobHeaders.Check(value, nameof(ContentType));
    }

    /// <summary>
    /// File name that is stored with the blob and used for downloads, for example <c>cat.png</c>. At
    /// most 1,024 characters. Set it before the blob is complete.
    /// </summary>
    /// <value>Default: null.</value>
    /// <exception cref="ArgumentException">
    /// The value is too long or contains control characters.
    /// </exception>
    public string? FileName
    {
        get;
        set => field = BlobHeaders.Check(value, nameof(FileName));
    }

    /// <inheritdoc cref="Commit.IgnoresQuota"/>
    internal bool IgnoresQuota { get; set; }

    /// <summary>The key of a blob that was written, and neither set nor given up. Otherwise null.</summary>
    internal KvKey? UnsetKey =>
        !_isGivenUp && (_blob is { } blob ? !blob.WasSubmitted : Length > 0)
            ? _name ?? _key
            : default(KvKey?);

    /// <summary>
    /// Appends bytes. If another node owns the key, that node may delete the blob after 10 minutes
    /// without a write or a commit.
    /// </summary>
    /// <param name="bytes">
    /// Bytes to append. The memory can be reused after the call has completed.
    /// </param>
    /// <param name="ct">Cancels the wait for the start of a commit.</param>
    /// <exception cref="KvWriteException">
    /// The blob is longer than <see cref="KvLimits.BlobBytesMax"/>, the app's storage quota is
    /// exceeded, or the store is full or failed.
    /// </exception>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken ct = default)
    {
        CallerContext.Leave();
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_hasEnded)
        {
            throw new InvalidOperationException("Cannot append to a blob that is complete.");
        }

        if (Length + bytes.Length > _blobs.BytesMax)
        {
            _isGivenUp = true;
            throw new KvWriteException(
                KvRejection.ValueLength(_key.Span, Length + bytes.Length, _blobs.BytesMax)
            );
        }

        using var use = _buffer.Use(this);
        if (!_hasOwner && Length + bytes.Length >= BlobStore.ChunkBytes)
        {
            // An erasure of the key finds the upload by its owner record, and a batch can fill slowly.
            await CommitAsync(NewOwnedCommit(), ct);
            _hasOwner = true;
        }

        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, BlobStore.ChunkBytes - _buffer.Length);
            Append(bytes.Span[..count]);
            bytes = bytes[count..];
            if (_pending is not null && _room <= 0)
            {
                await FlushAsync(default, ct);
            }
        }

        if (_hasOwner && _blobs.Time.GetElapsedTime(_lastCommit) > BlobLeases.LeaseDuration / 4)
        {
            // Renews the lease of the blob on the node that owns the key.
            await CommitAsync(NewOwnedCommit(), ct);
        }
    }

    /// <summary>Writes the remaining bytes and returns the complete blob.</summary>
    /// <param name="ct">Cancels the wait for the start of a commit.</param>
    /// <exception cref="KvWriteException">See <see cref="WriteAsync"/>.</exception>
    public async ValueTask<KvBlob> CompleteAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_blob is null)
        {
            var headers = new BlobHeaders(ContentType, FileName);
            using var use = _buffer.Use(this);
            _hasEnded = true;
            if (_buffer.Length > 0)
            {
                AddChunk(_buffer.Written.Span);
            }

            if (_pending is not null || !_hasOwner || !headers.IsEmpty)
            {
                await FlushAsync(headers, ct);
            }

            _buffer.Close();
            var descriptor = new BlobDescriptor(_id, Length, BlobStore.ChunkBytes);
            _blob = new KvBlob(_name ?? _key, descriptor)
            {
                PrefixedKey = (_name ?? _key) == _key ? default(KvKey?) : _key,
            };
        }

        return _blob;
    }

    /// <summary>Appends the content of a stream and returns the complete blob.</summary>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    internal async ValueTask<KvBlob> CompleteAsync(Stream content, CancellationToken ct)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(64 * 1024);
        try
        {
            while (await content.ReadAsync(buffer, ct) is > 0 and var count)
            {
                await WriteAsync(buffer.AsMemory(0, count), ct);
            }
        }
        catch
        {
            _isGivenUp = true;
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        return await CompleteAsync(ct);
    }

    /// <summary>Declares that the blob will not be set, and closes the writer.</summary>
    public void Discard()
    {
        _isGivenUp = true;
        _isDisposed = true;
        _buffer.Close();
    }

    /// <summary>Deletes the blob in the background unless it was committed.</summary>
    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        _buffer.Close();
        if (!_isFromInvocation)
        {
            Release();
        }

        return default;
    }

    /// <summary>Releases the blob. The blob is then deleted unless its key refers to it.</summary>
    internal void Release()
    {
        _isDisposed = true;
        _buffer.Close();
        if (Interlocked.Exchange(ref _isReleased, 1) == 0)
        {
            _blobs.Release(_partition, _key, _id);
        }
    }

    /// <summary>Sets the key that the caller has named, which lacks the prefix of its tenant.</summary>
    internal KvBlobWriter Named(KvKey key)
    {
        _name = new KvKey(_key.Utf8[^key.Span.Length..]);
        return this;
    }

    /// <summary>Appends at most the rest of the current chunk.</summary>
    private void Append(ReadOnlySpan<byte> bytes)
    {
        Length += bytes.Length;
        if (bytes.Length == BlobStore.ChunkBytes)
        {
            AddChunk(bytes);
            return;
        }

        _buffer.Write(bytes);
        if (_buffer.Length == BlobStore.ChunkBytes)
        {
            AddChunk(_buffer.Written.Span);
        }
    }

    private void AddChunk(ReadOnlySpan<byte> chunk)
    {
        if (_pending is null)
        {
            var batch = chunk.Length == BlobStore.ChunkBytes ? _buffer.RentBatch() : null;
            _pending = NewOwnedCommit(batch);
            _room = batch is null ? 1 : BlobBatches.Chunks;
        }

        _pending.Put(BlobKeys.Chunk(_id.Span, _chunks), chunk, KeyArea.System);
        _chunks++;
        _room--;
        _buffer.Clear();
    }

    private async ValueTask FlushAsync(BlobHeaders headers, CancellationToken ct)
    {
        var commit = _pending ?? NewOwnedCommit();
        if (!headers.IsEmpty)
        {
            commit.Put(BlobKeys.Headers(_id.Span), headers.Encode(), KeyArea.System);
        }

        await CommitAsync(commit, ct);
        Failpoints.Hit(Failpoint.BlobWritten);
        _hasOwner = true;
        _pending = null;
        _buffer.ReturnBatch();
    }

    private Commit NewOwnedCommit(byte[]? memory = null)
    {
        var commit = memory is null ? new Commit() : new Commit(memory);
        commit.IgnoresQuota = IgnoresQuota;
        if (_hasOwner)
        {
            // Make the commit fail if the blob was deleted in the meantime, because its earlier
            // chunks are then lost.
            commit.RequirePresent(BlobKeys.Owner(_id.Span), KeyArea.System);
        }

        commit.Put(BlobKeys.Owner(_id.Span), _key.Span, KeyArea.System);
        return commit;
    }

    private async ValueTask CommitAsync(Commit commit, CancellationToken ct)
    {
        var result = await _blobs.CommitAsync(_partition, commit, ct);
        if (!result.IsCommitted)
        {
            _isGivenUp = true;
            throw new KvWriteException(result);
        }

        _lastCommit = _blobs.Time.GetTimestamp();
    }
}
