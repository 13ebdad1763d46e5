using System.Buffers;

namespace Waverless.Kv;

/// <summary>
/// Lends the memory in which a writer collects the chunks of one commit, which become one object.
/// Thread-safe.
/// </summary>
/// <param name="bytesMax">Memory for all writers. Further writers commit one chunk at a time.</param>
internal sealed class BlobBatches(long bytesMax)
{
    /// <summary>Size of the memory for one commit.</summary>
    public const int Bytes = 4 << 20;

    /// <summary>Number of chunks in a commit. The rest of the memory is for keys and conditions.</summary>
    public const int Chunks = (Bytes / BlobStore.ChunkBytes) - 1;

    private long _lent;

    /// <summary>Returns null at the limit. One writer always gets memory.</summary>
    public byte[]? Rent()
    {
        if (Interlocked.Add(ref _lent, Bytes) <= Math.Max(bytesMax, Bytes))
        {
            return ArrayPool<byte>.Shared.Rent(Bytes);
        }

        Interlocked.Add(ref _lent, -Bytes);
        return null;
    }

    public void Return(byte[] memory)
    {
        ArrayPool<byte>.Shared.Return(memory);
        Interlocked.Add(ref _lent, -Bytes);
    }
}
