using Waverless.Storage.Backups;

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
    /// Block size in bytes for write buffer allocations. 0 selects RocksDB's default of 1 MiB.
    /// </summary>
    /// <remarks>
    /// Large blocks save memory, because the C allocator returns them to the operating system after a
    /// flush. A block is 5/8 of the write buffer, so a full buffer needs two blocks. A small write
    /// buffer uses the default, because the allocator may keep its blocks anyway.
    /// </remarks>
    public long ArenaBlockBytes =>
        WriteBufferBytes * 5 / 8 is > KeptByAllocatorMax and var bytes ? bytes : 0;

    /// <summary>
    /// Base-2 logarithm of the number of block cache shards. Each shard has its own lock.
    /// </summary>
    /// <remarks>
    /// A table's filter must fit into one shard. Otherwise, every key lookup reads the filter from
    /// disk. A filter takes 10 bits per key, or 5 MB for 4 million keys.
    /// </remarks>
    public int CacheShardBits =>
        (int)Math.Clamp(long.Log2(Math.Max(1, BlockCacheBytes / CacheShardBytesMin)), 0, 6);

    /// <summary>
    /// Whether table files are as small as the write buffer, so that compactions need little space.
    /// </summary>
    public bool HasSmallTables { get; init; }

    /// <summary>
    /// Whether indexes and filters are read in parts, and fewer files are open. A small cache cannot hold
    /// whole indexes, so every lookup would read them from disk.
    /// </summary>
    public bool IsMemoryScarce { get; init; }

    /// <summary>Whether new table files get the stronger compression of the last level.</summary>
    public bool IsArchive { get; init; }

    /// <summary>Settings for a database that is opened only briefly.</summary>
    public static RocksTuning Small { get; } =
        new(Mebibyte, Mebibyte, Mebibyte)
        {
            IsMemoryScarce =
                StoreMemory.BufferBytesMax < RocksDbStorageOptions.WriteBufferBytesDefault,
        };

    /// <summary>Returns the sizes for a store. Only sizes that were not set are reduced.</summary>
    /// <param name="options">Options of the store.</param>
    /// <param name="bufferBytesMax">See <see cref="StoreMemory.BufferBytesMax"/>.</param>
    public static RocksTuning Of(RocksDbStorageOptions options, long bufferBytesMax)
    {
        var cache = Math.Min(
            options.BlockCacheBytes,
            options.ExplicitBlockCacheBytes ?? bufferBytesMax
        );
        var buffer = Math.Min(
            DiskSpace.WriteBufferBytes(options),
            options.ExplicitWriteBufferBytes ?? bufferBytesMax
        );
        return new(cache, buffer, options.LogBytesMax)
        {
            HasSmallTables = buffer < options.WriteBufferBytes,
            IsMemoryScarce = cache < options.BlockCacheBytes,
        };
    }
}
