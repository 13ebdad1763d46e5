using System.Buffers;

namespace Waverless.Kv;

/// <summary>The pooled memory of a blob's reader or writer. As a buffer writer, it holds one chunk.</summary>
/// <remarks>
/// An invocation closes its readers and writers while a cancelled function may still use them. The memory
/// therefore returns to the pool only when no call is between <see cref="Use"/> and the end of its scope.
/// </remarks>
/// <param name="batches">Limits the memory for several chunks. Null if none is needed.</param>
internal sealed class BlobBuffer(BlobBatches? batches = null) : IBufferWriter<byte>
{
    private readonly Lock _lock = new();
    private byte[] _chunk = [];
    private byte[]? _batch;
    private int _users;
    private bool _isClosed;

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Written => _chunk.AsMemory(0, Length);

    /// <exception cref="ObjectDisposedException">The buffer is closed.</exception>
    public Scope Use(object user)
    {
        using var locked = _lock.EnterScope();
        ObjectDisposedException.ThrowIf(_isClosed, user);
        _users++;
        return new Scope(this);
    }

    public void Clear() => Length = 0;

    public void Advance(int count) => Length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        var needed = Length + Math.Max(sizeHint, 1);
        if (needed > _chunk.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, BlobStore.ChunkBytes));
            Written.CopyTo(larger);
            ReturnChunk();
            _chunk = larger;
        }

        return _chunk.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>Returns memory for a commit with several chunks. Null if the node has none left.</summary>
    public byte[]? RentBatch() => _batch ??= batches?.Rent();

    public void ReturnBatch()
    {
        if (_batch is not null)
        {
            batches!.Return(_batch);
            _batch = null;
        }
    }

    public void Close()
    {
        using var locked = _lock.EnterScope();
        _isClosed = true;
        ReturnIfUnused();
    }

    private void Exit()
    {
        using var locked = _lock.EnterScope();
        _users--;
        ReturnIfUnused();
    }

    private void ReturnIfUnused()
    {
        if (_isClosed && _users == 0)
        {
            ReturnBatch();
            ReturnChunk();
        }
    }

    private void ReturnChunk()
    {
        ArrayPool<byte>.Shared.Return(_chunk);
        _chunk = [];
    }

    /// <summary>A call that uses the memory.</summary>
    public readonly struct Scope(BlobBuffer buffer) : IDisposable
    {
        public void Dispose() => buffer.Exit();
    }
}
