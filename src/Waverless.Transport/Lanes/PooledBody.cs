using System.Buffers;
using System.Collections.Concurrent;

namespace Waverless.Transport.Lanes;

/// <summary>
/// A copy of a message body in pooled memory, which is returned to the pool on disposal.
/// </summary>
internal sealed class PooledBody : IDisposable
{
    private const int PooledMax = 1024;
    private static readonly ConcurrentQueue<PooledBody> Pool = new();
    private static int s_pooledCount;

    private byte[] _bytes = [];
    private int _length;

    private PooledBody() { }

    public ReadOnlySequence<byte> Sequence => new(_bytes, 0, _length);

    /// <summary>Copies a body. Null if it is empty.</summary>
    public static PooledBody? Copy(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return null;
        }

        if (Pool.TryDequeue(out var body))
        {
            Interlocked.Decrement(ref s_pooledCount);
        }

        body ??= new PooledBody();
        body._bytes = ArrayPool<byte>.Shared.Rent(bytes.Length);
        body._length = bytes.Length;
        bytes.CopyTo(body._bytes);
        return body;
    }

    public void Dispose()
    {
        var bytes = Interlocked.Exchange(ref _bytes, []);
        if (bytes.Length == 0)
        {
            return;
        }

        ArrayPool<byte>.Shared.Return(bytes);
        if (Interlocked.Increment(ref s_pooledCount) <= PooledMax)
        {
            Pool.Enqueue(this);
        }
        else
        {
            Interlocked.Decrement(ref s_pooledCount);
        }
    }
}
