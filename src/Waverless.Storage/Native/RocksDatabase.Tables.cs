using System.Runtime.InteropServices;

namespace Waverless.Storage.Native;

internal sealed unsafe partial class RocksDatabase
{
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

            Run(database =>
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
        Run(database =>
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
        Run(static database =>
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
        Run(database =>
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
