namespace Waverless.Storage.Native;

/// <summary>
/// Cache and buffer sizes of a native database (<see cref="RocksDbStorageOptions"/>).
/// </summary>
internal sealed record RocksTuning(long BlockCacheBytes, long WriteBufferBytes, long LogBytesMax)
{
    private const long Mebibyte = 1024 * 1024;
    private const long CacheShardBytesMin = 16 * Mebibyte;

    /// <summary>
    /// Allocations larger than this many bytes are returned to the system as soon as they are freed.
    /// The C allocator may keep smaller ones.
    /// </summary>
    private const long KeptByAllocatorMax = 32 * Mebibyte;

    /// <summary>
    /// Size in bytes of the memory blocks that a write buffer allocates. Large blocks save memory,
    /// because the C allocator returns them to the operating system after a flush, whereas it keeps
    /// small blocks. The size is 5/8 of the write buffer, so two blocks hold a full buffer with
    /// little waste. If blocks of that size are too small to be returned, the value is 0, which
    /// selects RocksDB's default of 1 MiB.
    /// </summary>
    public long ArenaBlockBytes =>
        WriteBufferBytes * 5 / 8 is > KeptByAllocatorMax and var bytes ? bytes : 0;

    /// <summary>
    /// Binary logarithm of the number of shards of the block cache. Each shard has its own lock. A
    /// shard must be large enough for the filter of a table, which takes 10 bits per key, or 5 MB
    /// for 4 million small keys. A filter that does not fit is read from disk and decoded for every
    /// read of a key.
    /// </summary>
    public int CacheShardBits =>
        (int)Math.Clamp(long.Log2(Math.Max(1, BlockCacheBytes / CacheShardBytesMin)), 0, 6);

    /// <summary>Settings for a database that is opened only briefly.</summary>
    public static RocksTuning Small { get; } = new(Mebibyte, Mebibyte, Mebibyte);
}
