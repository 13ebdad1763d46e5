namespace Waverless.Storage.Native;

/// <summary>Creates the native options of a database.</summary>
internal static class RocksOptions
{
    /// <summary>Lowest number of uncompacted table files at which RocksDB delays writes.</summary>
    public const int SlowdownFiles = 10;

    private const int BinarySearchAndHash = 1;
    private const int Uncompressed = 0;
    private const int Lz4 = 4;
    private const int Zstd = 7;
    private const int WarnLevel = 2;
    private const double BloomBitsPerKey = 10;
    private const int WriteBuffersMax = 3;
    private const int BackgroundJobsMax = 2;
    private const int OpenFilesMax = 1024;

    // A backup opens three databases, and small containers often allow only 1,024 files.
    private const int ScarceOpenFilesMax = 160;
    private const int ScarceReadaheadBytes = 256 << 10;
    private const int TwoLevelIndex = 2;
    private const int DeletionWindowEntries = 4096;
    private const int DeletionsTrigger = 2048;
    private const uint UncacheAlways = 10_000;
    private const int InfoLogsMax = 3;
    private const int InfoLogBytesMax = 1 << 20;

    /// <summary>
    /// Recovery mode that replays the write-ahead log up to the first damaged record. It tolerates an
    /// incomplete last record after a crash. It does not tolerate a gap: the database fails to open
    /// if a change is lost but later changes are already stored.
    /// </summary>
    private const int PointInTime = 2;

    /// <summary>Creates options. The caller must destroy them after opening the database.</summary>
    public static nint Create(RocksTuning tuning)
    {
        var options = RocksDbNative.rocksdb_options_create();
        RocksDbNative.rocksdb_options_set_create_if_missing(options, 1);
        RocksDbNative.rocksdb_options_set_write_buffer_size(
            options,
            (nuint)tuning.WriteBufferBytes
        );
        if (tuning.ArenaBlockBytes > 0)
        {
            RocksDbNative.rocksdb_options_set_arena_block_size(
                options,
                (nuint)tuning.ArenaBlockBytes
            );
        }

        if (tuning.HasSmallTables)
        {
            // The same ratios as in RocksDB's defaults, except for the smaller compactions.
            var table = (ulong)tuning.WriteBufferBytes;
            RocksDbNative.rocksdb_options_set_target_file_size_base(options, table);
            RocksDbNative.rocksdb_options_set_max_bytes_for_level_base(options, 4 * table);
            RocksDbNative.rocksdb_options_set_max_compaction_bytes(options, 4 * table);

            // One compaction rewrites all new files, so their number must stay low.
            RocksDbNative.rocksdb_options_set_level0_slowdown_writes_trigger(
                options,
                SlowdownFiles
            );
        }

        if (tuning.IsMemoryScarce)
        {
            // By default, a compaction buffers 2 MiB of each file.
            RocksDbNative.rocksdb_options_compaction_readahead_size(options, ScarceReadaheadBytes);
        }

        // By default, RocksDB starts 16 threads, and ends the process if their stacks do not fit.
        RocksDbNative.rocksdb_options_set_max_file_opening_threads(options, 1);

        // Without this option, blocks of deleted files fill the cache even if the store is small.
        RocksDbNative.rocksdb_options_set_uncache_aggressiveness(options, UncacheAlways);
        RocksDbNative.rocksdb_options_set_max_write_buffer_number(options, WriteBuffersMax);
        RocksDbNative.rocksdb_options_set_max_total_wal_size(options, (ulong)tuning.LogBytesMax);
        RocksDbNative.rocksdb_options_set_max_background_jobs(options, BackgroundJobsMax);
        RocksDbNative.rocksdb_options_set_max_open_files(
            options,
            tuning.IsMemoryScarce ? ScarceOpenFilesMax : OpenFilesMax
        );
        RocksDbNative.rocksdb_options_set_compression(options, tuning.IsArchive ? Zstd : Lz4);
        RocksDbNative.rocksdb_options_set_bottommost_compression(options, Zstd);
        RocksDbNative.rocksdb_options_set_wal_recovery_mode(options, PointInTime);

        // By default, RocksDB keeps 1,000 info log files.
        RocksDbNative.rocksdb_options_set_keep_log_file_num(options, InfoLogsMax);
        RocksDbNative.rocksdb_options_set_max_log_file_size(options, InfoLogBytesMax);
        RocksDbNative.rocksdb_options_set_info_log_level(options, WarnLevel);
        RocksDbNative.rocksdb_options_set_stats_dump_period_sec(options, 0);
        RocksDbNative.rocksdb_options_set_stats_persist_period_sec(options, 0);

        // Most event records are soon deleted. Compact files early if they mostly contain
        // tombstones.
        RocksDbNative.rocksdb_options_add_compact_on_deletion_collector_factory(
            options,
            DeletionWindowEntries,
            DeletionsTrigger
        );
        AddTable(options, tuning);

        // By default, each log and each new table file occupies 70 MiB at once, which is half of the
        // reserve of a full disk.
        Set(options, "allow_fallocate=false");

        // Starts each insert at the previous one of the same partition and key space. The change log and
        // the events grow at their ends, so their inserts need no search.
        Set(
            options,
            $"memtable_insert_with_hint_prefix_extractor=fixed:{Apply.PartitionKeys.PrefixBytes}"
        );
        return options;
    }

    /// <summary>Sets an option for which the C API has no setter.</summary>
    private static void Set(nint options, string setting)
    {
        RocksDbNative.rocksdb_get_options_from_string(options, setting, options, out var error);
        NativeFailure.ThrowIfAny(error);
    }

    /// <summary>
    /// Creates options for table files that are written outside of a database. The caller must destroy
    /// the options. Compression is disabled, so that an imported partition is available sooner.
    /// </summary>
    public static nint CreateForTables()
    {
        var options = Create(RocksTuning.Small);
        RocksDbNative.rocksdb_options_set_compression(options, Uncompressed);
        RocksDbNative.rocksdb_options_set_bottommost_compression(options, Uncompressed);
        return options;
    }

    private static nint CreateCache(RocksTuning tuning)
    {
        var options = RocksDbNative.rocksdb_lru_cache_options_create();
        RocksDbNative.rocksdb_lru_cache_options_set_capacity(
            options,
            (nuint)tuning.BlockCacheBytes
        );
        RocksDbNative.rocksdb_lru_cache_options_set_num_shard_bits(options, tuning.CacheShardBits);
        var cache = RocksDbNative.rocksdb_cache_create_lru_opts(options);
        RocksDbNative.rocksdb_lru_cache_options_destroy(options);
        return cache;
    }

    private static void AddTable(nint options, RocksTuning tuning)
    {
        var table = RocksDbNative.rocksdb_block_based_options_create();
        var cache = CreateCache(tuning);
        RocksDbNative.rocksdb_block_based_options_set_block_cache(table, cache);
        RocksDbNative.rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1);
        RocksDbNative.rocksdb_block_based_options_set_data_block_index_type(
            table,
            BinarySearchAndHash
        );

        if (tuning.IsMemoryScarce)
        {
            RocksDbNative.rocksdb_block_based_options_set_index_type(table, TwoLevelIndex);
            RocksDbNative.rocksdb_block_based_options_set_partition_filters(table, 1);
        }

        // The table options take ownership of the filter policy. They only share the cache, so this
        // method must still release its own reference to the cache.
        RocksDbNative.rocksdb_block_based_options_set_filter_policy(
            table,
            RocksDbNative.rocksdb_filterpolicy_create_bloom_full(BloomBitsPerKey)
        );
        RocksDbNative.rocksdb_options_set_block_based_table_factory(options, table);
        RocksDbNative.rocksdb_block_based_options_destroy(table);
        RocksDbNative.rocksdb_cache_destroy(cache);
    }
}
