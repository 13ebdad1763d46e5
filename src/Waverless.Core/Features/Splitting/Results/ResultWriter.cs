using System.Buffers;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>
/// Receives the response of a task piece by piece, and stages it until the run succeeds. Not thread-safe.
/// </summary>
/// <remarks>Without a write, the response is empty. Dispose the writer before the invocation ends.</remarks>
internal sealed class ResultWriter(InvocationHost host, StageTask task) : IDisposable
{
    /// <summary>Size of a response without an output above which it is stored as a blob.</summary>
    /// <remarks>The publication copies a value, but not a blob.</remarks>
    private const int KeptValueBytes = 64 << 10;

    private readonly KvKey _key = KvKey.FromString(ResultKeys.Staged(task));
    private byte[]? _buffer;
    private int _count;
    private KvBlobWriter? _blob;

    // Scans and watches return only plain values, so an output is a blob only if it has to be.
    private int ValueBytesMax =>
        Math.Min(
            host.Run.Commits.Limits.ValueBytesMax,
            task.Output is null ? KeptValueBytes : int.MaxValue
        );

    /// <summary>Returns whether the response of a task is stored: as an output, or as the result.</summary>
    public static bool Receives(StageTask task) => task is { Next: null } or { Output: not null };

    /// <summary>Appends bytes. The memory can be reused when the call has completed.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken ct)
    {
        if (bytes.IsEmpty)
        {
            return;
        }

        if (_blob is null && bytes.Length <= ValueBytesMax - _count)
        {
            _buffer ??= ArrayPool<byte>.Shared.Rent(ValueBytesMax);
            bytes.CopyTo(_buffer.AsMemory(_count));
            _count += bytes.Length;
            return;
        }

        var blob = _blob ?? await OpenBlobAsync(ct);
        await blob.WriteAsync(bytes, ct);
    }

    /// <summary>Adds the response to the batch that closes the task.</summary>
    /// <returns>The value for <see cref="RunMessage.Result"/>. Null before the last function.</returns>
    public async ValueTask<ResultPiece?> CompleteAsync(KvBatch batch, CancellationToken ct)
    {
        // As a value, these bytes would give the run a blob that belongs to another key.
        if (_blob is null && BlobDescriptor.Decode(_buffer.AsSpan(0, _count)) is not null)
        {
            await OpenBlobAsync(ct);
        }

        var piece = _blob is null ? AddValue(batch) : AddBlob(batch, await _blob.CompleteAsync(ct));
        return task.Next is null ? piece : null;
    }

    public void Dispose()
    {
        // A blob that was added to a batch stays until the invocation ends.
        _blob?.Discard();
        if (_buffer is not null)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = null;
        }
    }

    private async ValueTask<KvBlobWriter> OpenBlobAsync(CancellationToken ct)
    {
        _blob = await host.OpenBlobWriteAsync(_key, ct);
        await _blob.WriteAsync(_buffer.AsMemory(0, _count), ct);
        return _blob;
    }

    private ResultPiece AddValue(KvBatch batch)
    {
        var value = _buffer.AsSpan(0, _count);
        if (task.Output is not null || !value.IsEmpty)
        {
            batch.Set(_key, value);
        }

        return new(value.Length, ResultPiece.FingerprintOf(value));
    }

    private static ResultPiece AddBlob(KvBatch batch, KvBlob blob)
    {
        batch.SetBlob(blob);
        return new(blob.Length, ResultPiece.FingerprintOf(blob.Descriptor.Id.Span));
    }
}
