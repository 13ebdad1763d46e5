using Waverless.Concurrency;

namespace Waverless.Storage;

/// <summary>Divides the store's share of the memory. No part grows with the data or the partitions.</summary>
internal static class StoreMemory
{
    public static long Bytes => MemoryBudget.OfProcess.StoreBytes;

    /// <summary>Largest default size of the block cache, and of each of the three write buffers.</summary>
    public static long BufferBytesMax => Math.Max(1 << 20, Bytes / 4);

    /// <summary>Number of concurrent reads of events. Each holds a block of every table level.</summary>
    public static int EventReadsMax => (int)Math.Clamp(Bytes / (32 << 20), 2, 1024);

    /// <summary>Limit for the keys that all partitions together keep on the .NET heap.</summary>
    public static long KeyBytesMax => Bytes / 8;

    /// <summary>Limit for the values that the store keeps on the .NET heap.</summary>
    public static long RecentBytesMax => Bytes / 8;
}

/// <summary>Memory that the partitions of an engine share. Thread-safe.</summary>
internal sealed class SharedBytes(long bytesMax)
{
    private long _used;

    public long Used => Volatile.Read(ref _used);

    /// <summary>Counts bytes as used, unless they exceed the limit. The number can be negative.</summary>
    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _used, bytes) <= bytesMax || bytes <= 0)
        {
            return true;
        }

        Return(bytes);
        return false;
    }

    public void Return(long bytes) => Interlocked.Add(ref _used, -bytes);
}
