using System.Runtime.InteropServices;

namespace Waverless.Storage.Native;

internal static unsafe partial class RocksDbNative
{
    [LibraryImport(Library)]
    public static partial nint rocksdb_envoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_envoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial nint rocksdb_sstfilewriter_create(nint environment, nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_open(nint writer, byte* path, nint* error);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_put(
        nint writer,
        byte* key,
        nuint keyBytes,
        byte* value,
        nuint valueBytes,
        nint* error
    );

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_finish(nint writer, nint* error);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_destroy(nint writer);

    [LibraryImport(Library)]
    public static partial nint rocksdb_ingestexternalfileoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_ingestexternalfileoptions_set_move_files(
        nint options,
        byte value
    );

    [LibraryImport(Library)]
    public static partial void rocksdb_ingestexternalfileoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_ingest_external_file(
        nint database,
        byte** paths,
        nuint count,
        nint options,
        nint* error
    );

    [LibraryImport(Library)]
    public static partial void rocksdb_compact_range(
        nint database,
        byte* from,
        nuint fromBytes,
        byte* to,
        nuint toBytes
    );

    [LibraryImport(Library)]
    public static partial void rocksdb_disable_manual_compaction(nint database);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_target_file_size_base(nint options, ulong bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_bytes_for_level_base(
        nint options,
        ulong bytes
    );

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_compaction_bytes(nint options, ulong bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_level0_slowdown_writes_trigger(
        nint options,
        int files
    );

    [LibraryImport(Library)]
    public static partial void rocksdb_delete_file_in_range(
        nint database,
        byte* from,
        nuint fromBytes,
        byte* to,
        nuint toBytes,
        nint* error
    );
}
