using System.Globalization;
using System.Text;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Native;

/// <summary>Sizes of the memory blocks of write buffers.</summary>
public sealed class RocksTuningTests
{
    /// <summary>
    /// DEFAULT_MMAP_THRESHOLD_MAX of glibc. Larger blocks are returned to the system when freed.
    /// </summary>
    private const long KeptByAllocatorMax = 32L << 20;

    private static RocksTuning Of(long writeBufferBytes) =>
        new(1 << 20, writeBufferBytes, 256L << 20);

    [Theory]
    [InlineData(1, 0)]
    [InlineData(64, 2)]
    [InlineData(100, 2)]
    [InlineData(1024, 6)]
    [InlineData(1 << 20, 6)]
    public void The_number_of_block_cache_shards_depends_on_the_cache_size(
        long mebibytes,
        int bits
    ) => Assert.Equal(bits, new RocksTuning(mebibytes << 20, 1, 1).CacheShardBits);

    [Theory]
    [InlineData(8, false, 8)]
    [InlineData(8, true, 64)]
    [InlineData(1024, false, 64)]
    public void Only_default_buffers_follow_the_memory_limit(long max, bool isSet, long mebibytes)
    {
        var options = new RocksDbStorageOptions { Folder = "none", DiskReserveBytes = 0 };
        options = isSet
            ? options with
            {
                BlockCacheBytes = 64 << 20,
                WriteBufferBytes = 64 << 20,
            }
            : options;
        Assert.Equal(
            new RocksTuning(mebibytes << 20, mebibytes << 20, 256 << 20)
            {
                HasSmallTables = mebibytes < 64,
                IsMemoryScarce = mebibytes < 64,
            },
            RocksTuning.Of(options, max << 20)
        );
    }

    [Fact]
    public void Default_arena_blocks_are_too_large_for_the_allocator_to_retain()
    {
        var buffer = new RocksDbStorageOptions { Folder = "none" }.WriteBufferBytes;
        Assert.True(Of(buffer).ArenaBlockBytes > KeptByAllocatorMax);
        Assert.True(Of(buffer).ArenaBlockBytes < buffer);
    }

    [Fact]
    public void Small_write_buffers_use_the_RocksDB_default_arena_block_size()
    {
        Assert.Equal(0, RocksTuning.Small.ArenaBlockBytes);
        Assert.Equal(0, Of(KeptByAllocatorMax).ArenaBlockBytes);
    }

    [FullRunFact]
    public void A_write_buffer_with_large_arena_blocks_fills_near_its_configured_size()
    {
        const int ValueBytes = 64 * 1024;
        const long Buffer = 64L << 20;
        var folder = Directory.CreateTempSubdirectory("waverless-tuning-").FullName;
        try
        {
            var written = 0L;
            using (var database = RocksDatabase.Open(folder, Of(Buffer)))
            {
                var batch = new RecordBatch();
                var value = new byte[ValueBytes];
                while (!IsFull(database) && written < 4 * Buffer)
                {
                    batch.Clear();
                    batch.Put(Encoding.UTF8.GetBytes($"key {written:D12}"), value);
                    Assert.Null(database.Write(batch.Encoded, sync: false));
                    written += ValueBytes;
                }
            }

            Assert.InRange(written, Buffer / 2, 3 * Buffer);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [FullRunFact]
    public void Block_cache_usage_stays_near_its_configured_size_during_reads()
    {
        const long Cache = 1L << 20;
        const int Values = 4_000;
        var folder = Directory.CreateTempSubdirectory("waverless-tuning-").FullName;
        try
        {
            using var database = RocksDatabase.Open(folder, new(Cache, Cache, 256L << 20));
            using var keyspace = new RocksKeyspace(database, folder);
            var random = new Random(1);
            var value = new byte[4_096];
            var batch = new RecordBatch();
            for (var i = 0; i < Values; i++)
            {
                random.NextBytes(value);
                batch.Clear();
                batch.Put(Encoding.UTF8.GetBytes($"key {i:D6}"), value);
                Assert.Null(database.Write(batch.Encoded, sync: false));
            }

            for (var i = 0; i < Values; i++)
            {
                keyspace.Get(Encoding.UTF8.GetBytes($"key {i:D6}"), value);
            }

            var used = long.Parse(
                database.Property("rocksdb.block-cache-usage")!,
                CultureInfo.InvariantCulture
            );
            Assert.InRange(used, Cache / 4, Cache * 5 / 4);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static bool IsFull(RocksDatabase database) =>
        database.Property("rocksdb.num-immutable-mem-table") != "0"
        || database.Property("rocksdb.num-files-at-level0") != "0";
}
