using System.Runtime.InteropServices;

namespace Waverless.Storage.Native;

/// <summary>Operations on the table files of a database. Thread-safe.</summary>
internal sealed unsafe class RocksTables(RocksDatabase owner)
{
    /// <summary>Writes all changes in memory to table files.</summary>
    public void Flush() =>
        owner.Run(static database =>
        {
            nint error = 0;
            var options = RocksDbNative.rocksdb_flushoptions_create();
            RocksDbNative.rocksdb_flush(database, options, &error);
            RocksDbNative.rocksdb_flushoptions_destroy(options);
            return error;
        });

    /// <summary>
    /// Creates a consistent copy in a new folder, with hard links where possible.
    /// </summary>
    public void Checkpoint(string folder) =>
        owner.Run(database =>
        {
            nint error = 0;
            var checkpoint = RocksDbNative.rocksdb_checkpoint_object_create(database, &error);
            if (error != 0)
            {
                return error;
            }

            fixed (byte* path = RocksDatabase.ToNullTerminated(folder))
            {
                RocksDbNative.rocksdb_checkpoint_create(checkpoint, path, 0, &error);
            }

            RocksDbNative.rocksdb_checkpoint_object_destroy(checkpoint);
            return error;
        });

    /// <summary>Verifies the checksums of all table files.</summary>
    public void VerifyChecksums() =>
        owner.Run(static database =>
        {
            nint error = 0;
            RocksDbNative.rocksdb_verify_checksum(database, &error);
            return error;
        });

    /// <summary>
    /// Moves table files into the database. Their records replace existing ones. Either all files
    /// are added, or none.
    /// </summary>
    /// <exception cref="RocksDbException">The files cannot be added.</exception>
    public void Ingest(IReadOnlyList<string> paths)
    {
        var names = new nint[paths.Count];
        try
        {
            for (var i = 0; i < names.Length; i++)
            {
                names[i] = Marshal.StringToCoTaskMemUTF8(paths[i]);
            }

            owner.Run(database =>
            {
                nint error = 0;
                var options = RocksDbNative.rocksdb_ingestexternalfileoptions_create();
                RocksDbNative.rocksdb_ingestexternalfileoptions_set_move_files(options, 1);
                fixed (nint* list = names)
                {
                    RocksDbNative.rocksdb_ingest_external_file(
                        database,
                        (byte**)list,
                        (nuint)names.Length,
                        options,
                        &error
                    );
                }

                RocksDbNative.rocksdb_ingestexternalfileoptions_destroy(options);
                return error;
            });
        }
        finally
        {
            Array.ForEach(names, Marshal.FreeCoTaskMem);
        }
    }

    /// <summary>
    /// Rewrites the table files that overlap [first, last] without their deleted records. Has no
    /// effect on files for whose new version the disk has no room.
    /// </summary>
    public void Compact(byte[] first, byte[] last) =>
        owner.Run(database =>
        {
            fixed (byte* start = first)
            fixed (byte* end = last)
            {
                RocksDbNative.rocksdb_compact_range(
                    database,
                    start,
                    (nuint)first.Length,
                    end,
                    (nuint)last.Length
                );
            }

            return 0;
        });

    /// <summary>Ends the running and all later calls of <see cref="Compact"/>.</summary>
    public void CancelCompactions() =>
        owner.Run(static database =>
        {
            RocksDbNative.rocksdb_disable_manual_compaction(database);
            return 0;
        });

    /// <summary>
    /// Deletes the table files whose records are all in [from, to], even if a snapshot is open.
    /// Records of that range in other files remain.
    /// </summary>
    /// <exception cref="RocksDbException">The files cannot be deleted.</exception>
    public void DropFiles(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        var (first, last) = (from.ToArray(), to.ToArray());
        owner.Run(database =>
        {
            nint error = 0;
            fixed (byte* start = first)
            fixed (byte* end = last)
            {
                RocksDbNative.rocksdb_delete_file_in_range(
                    database,
                    start,
                    (nuint)first.Length,
                    end,
                    (nuint)last.Length,
                    &error
                );
            }

            return error;
        });
    }
}
