using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Waverless.Diagnostics;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Recovery;

namespace Waverless.Storage.Native;

/// <summary>
/// An open RocksDB database. Each operation holds a reference, so the native database is closed
/// only after the last operation has ended. Thread-safe.
/// </summary>
internal sealed unsafe class RocksDatabase : SafeHandle
{
    private const int NoPerfCounters = 1;

    [ThreadStatic]
    private static bool t_hasWritten;

    private readonly nint _read = RocksDbNative.rocksdb_readoptions_create();
    private readonly nint _readSkipping = RocksDbNative.rocksdb_readoptions_create();
    private readonly nint _write = RocksDbNative.rocksdb_writeoptions_create();
    private readonly nint _writeSync = RocksDbNative.rocksdb_writeoptions_create();

    private readonly TaskCompletionSource _closed = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    private RocksDatabase(nint database)
        : base(0, ownsHandle: true)
    {
        RocksDbNative.rocksdb_writeoptions_set_sync(_writeSync, 1);
        RocksDbNative.rocksdb_readoptions_set_ignore_range_deletions(_readSkipping, 1);
        SetHandle(database);
    }

    /// <summary>
    /// Task that completes when the database is closed. The database closes after it has been disposed
    /// and its last operation has ended.
    /// </summary>
    public Task Closed => _closed.Task;

    public RocksTables Tables => new(this);

    /// <summary>Highest partition number that may have been reused.</summary>
    /// <remarks>
    /// Deleting a partition leaves a range deletion, which can cover keys of a new partition with the
    /// same number. Reads in partitions up to this maximum must therefore check for range deletions
    /// (see <see cref="RangeDeletions.CanSkip"/>). By default, all reads check.
    /// </remarks>
    public uint ReusedNumbersMax { get; set; } = uint.MaxValue;

    /// <summary>
    /// File that records the expected end of the log. Disposed with the database.
    /// </summary>
    public LogMark? Mark
    {
        get;
        set
        {
            field = value;
            value?.Start(LatestSequence);
        }
    }

    /// <summary>
    /// Disables the write-ahead log, except for writes that are synced to disk. Use this for a
    /// database that is discarded after a crash.
    /// </summary>
    public void DisableLog() => RocksDbNative.rocksdb_writeoptions_disable_WAL(_write, 1);

    /// <summary>Claim on the folder. Disposed when the database is closed.</summary>
    public FolderClaim? Claim { get; set; }

    /// <summary>
    /// Sequence number of the last change. Each record of a batch counts as one change.
    /// </summary>
    public ulong LatestSequence
    {
        get
        {
            ulong number = 0;
            Run(database =>
            {
                number = RocksDbNative.rocksdb_get_latest_sequence_number(database);
                return 0;
            });
            return number;
        }
    }

    /// <summary>
    /// Number of the oldest log file with changes that are not in table files yet.
    /// </summary>
    public ulong FirstNeededLog =>
        ulong.TryParse(
            Property("rocksdb.min-log-number-to-keep"),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : 0;

    /// <inheritdoc />
    public override bool IsInvalid => handle == 0;

    /// <summary>Opens or creates the database in a folder.</summary>
    /// <exception cref="RocksDbException">The database cannot be opened.</exception>
    public static RocksDatabase Open(string folder, RocksTuning tuning) =>
        Open(folder, tuning, readOnly: false);

    /// <summary>
    /// Opens a database for reading without changing any file. No engine may have it open.
    /// </summary>
    public static RocksDatabase OpenReadOnly(string folder) =>
        Open(folder, RocksTuning.Small, readOnly: true);

    private static RocksDatabase Open(string folder, RocksTuning tuning, bool readOnly)
    {
        NativeLibraryResolver.EnsureRegistered();
        if (tuning.IsMemoryScarce)
        {
            // Otherwise, each thread that has written keeps the memory of a flushed write buffer.
            NativeAllocator.ReturnLargeBlocks();
        }

        var options = RocksOptions.Create(tuning);
        try
        {
            nint error = 0;
            nint database;
            fixed (byte* path = ToNullTerminated(folder))
            {
                database = readOnly
                    ? RocksDbNative.rocksdb_open_for_read_only(options, path, 0, &error)
                    : RocksDbNative.rocksdb_open(options, path, &error);
            }

            NativeFailure.ThrowIfAny(error);
            return new RocksDatabase(database);
        }
        finally
        {
            RocksDbNative.rocksdb_options_destroy(options);
        }
    }

    /// <summary>
    /// Reads a value into a buffer. Returns the value's length, or -1 if the key does not exist. If
    /// the value is longer than the buffer, nothing is copied.
    /// </summary>
    public int Get(ReadOnlySpan<byte> key, Span<byte> buffer, RocksSnapshot? snapshot = null)
    {
        var referenced = false;
        try
        {
            DangerousAddRef(ref referenced);
            nint error = 0;
            nuint length = 0;
            byte found = 0;
            fixed (byte* k = key)
            fixed (byte* b = buffer)
            {
                _ = RocksDbNative.rocksdb_get_into_buffer(
                    handle,
                    OptionsFor(key, snapshot),
                    k,
                    (nuint)key.Length,
                    b,
                    (nuint)buffer.Length,
                    &length,
                    &found,
                    &error
                );
            }

            NativeFailure.ThrowIfAny(error);
            return found == 0 ? -1 : checked((int)length);
        }
        finally
        {
            if (referenced)
            {
                DangerousRelease();
            }
        }
    }

    /// <summary>Finds a value without copying it.</summary>
    public PinnedValue Pin(ReadOnlySpan<byte> key, RocksSnapshot? snapshot = null)
    {
        var referenced = false;
        try
        {
            DangerousAddRef(ref referenced);
            nint error = 0;
            nint pinned;
            fixed (byte* k = key)
            {
                pinned = RocksDbNative.rocksdb_get_pinned_v2(
                    handle,
                    OptionsFor(key, snapshot),
                    k,
                    (nuint)key.Length,
                    &error
                );
            }

            NativeFailure.ThrowIfAny(error);
            if (pinned == 0)
            {
                return default;
            }

            // The PinnedValue takes over the reference to the database and releases it on disposal.
            referenced = false;
            nuint length = 0;
            var value = RocksDbNative.rocksdb_pinnable_handle_get_value(pinned, &length);
            return new PinnedValue(new(value, (int)length), this, pinned);
        }
        finally
        {
            if (referenced)
            {
                DangerousRelease();
            }
        }
    }

    /// <summary>Releases a value that <see cref="Pin"/> returned.</summary>
    public void Unpin(nint pinned)
    {
        RocksDbNative.rocksdb_pinnable_handle_destroy(pinned);
        DangerousRelease();
    }

    /// <summary>
    /// Returns the highest key in the files, even if it is in a deleted range. Empty if there is
    /// none.
    /// </summary>
    public byte[] HighestKey()
    {
        byte[] found = [];
        Run(database =>
        {
            nint error = 0;
            var iterator = RocksDbNative.rocksdb_create_iterator(database, _readSkipping);
            RocksDbNative.rocksdb_iter_seek_to_last(iterator);
            if (RocksDbNative.rocksdb_iter_valid(iterator) != 0)
            {
                nuint length = 0;
                var key = RocksDbNative.rocksdb_iter_key(iterator, &length);
                found = new ReadOnlySpan<byte>(key, (int)length).ToArray();
            }

            RocksDbNative.rocksdb_iter_get_error(iterator, &error);
            RocksDbNative.rocksdb_iter_destroy(iterator);
            return error;
        });
        return found;
    }

    /// <summary>
    /// Writes a batch in RocksDB's format atomically. Returns null if the write succeeded.
    /// </summary>
    public RocksDbException? Write(ReadOnlySpan<byte> batch, bool sync)
    {
        if (!t_hasWritten)
        {
            // By default, RocksDB counts each comparison of keys in a variable of the thread.
            RocksDbNative.rocksdb_set_perf_level(NoPerfCounters);
            t_hasWritten = true;
        }

        var referenced = false;
        try
        {
            DangerousAddRef(ref referenced);
            nint error = 0;
            var before = Mark is null
                ? 0
                : RocksDbNative.rocksdb_get_latest_sequence_number(handle);
            fixed (byte* records = batch)
            {
                var native = RocksDbNative.rocksdb_writebatch_create_from(
                    records,
                    (nuint)batch.Length
                );
                RocksDbNative.rocksdb_write(handle, sync ? _writeSync : _write, native, &error);
                RocksDbNative.rocksdb_writebatch_destroy(native);
            }

            if (error != 0)
            {
                return NativeFailure.Take(error);
            }

            // Concurrent writes may have advanced the log further, so this sequence number is only a
            // lower bound.
            Mark?.Advance(before + RecordBatch.CountOf(batch), sync);
            return null;
        }
        finally
        {
            if (referenced)
            {
                DangerousRelease();
            }
        }
    }

    /// <summary>Opens a cursor over a snapshot of the keys in [from, to).</summary>
    public RocksCursor OpenCursor(
        ReadOnlySpan<byte> from,
        ReadOnlySpan<byte> to,
        RocksSnapshot? snapshot = null
    )
    {
        var referenced = false;
        DangerousAddRef(ref referenced);
        return new RocksCursor(this, handle, from, to, snapshot);
    }

    /// <summary>Opens a snapshot of the current state.</summary>
    public RocksSnapshot OpenSnapshot()
    {
        var referenced = false;
        DangerousAddRef(ref referenced);
        return new RocksSnapshot(this, handle);
    }

    /// <summary>Syncs the write-ahead log to disk.</summary>
    public void SyncLog() =>
        Run(database =>
        {
            nint error = 0;
            var last = RocksDbNative.rocksdb_get_latest_sequence_number(database);
            RocksDbNative.rocksdb_flush_wal(database, 1, &error);
            if (error == 0)
            {
                Mark?.Advance(last, isSynced: true);
            }

            return error;
        });

    /// <summary>
    /// Returns the approximate size in bytes of the records in [from, to), in memory and in table
    /// files.
    /// </summary>
    public long ApproximateBytes(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        const byte MemoryAndFiles = 3;
        var referenced = false;
        try
        {
            DangerousAddRef(ref referenced);
            ulong size = 0;
            nint error = 0;
            var (fromBytes, toBytes) = ((nuint)from.Length, (nuint)to.Length);
            var family = RocksDbNative.rocksdb_get_default_column_family_handle(handle);
            fixed (byte* first = from)
            fixed (byte* last = to)
            {
                var (start, end) = ((nint)first, (nint)last);
                RocksDbNative.rocksdb_approximate_sizes_cf_with_flags(
                    handle,
                    family,
                    1,
                    (byte**)&start,
                    &fromBytes,
                    (byte**)&end,
                    &toBytes,
                    MemoryAndFiles,
                    &size,
                    &error
                );
            }

            RocksDbNative.rocksdb_column_family_handle_destroy(family);
            NativeFailure.ThrowIfAny(error);
            return (long)size;
        }
        finally
        {
            if (referenced)
            {
                DangerousRelease();
            }
        }
    }

    /// <summary>
    /// Returns a property of the database as text. Null if the property does not exist.
    /// </summary>
    public string? Property(string name)
    {
        string? text = null;
        Run(database =>
        {
            fixed (byte* bytes = ToNullTerminated(name))
            {
                var value = RocksDbNative.rocksdb_property_value(database, bytes);
                text = Marshal.PtrToStringUTF8(value);
                RocksDbNative.rocksdb_free(value);
            }

            return 0;
        });
        return text;
    }

    /// <inheritdoc />
    protected override bool ReleaseHandle()
    {
        CompleteMark();
        RocksDbNative.rocksdb_close(handle);
        RocksDbNative.rocksdb_readoptions_destroy(_read);
        RocksDbNative.rocksdb_readoptions_destroy(_readSkipping);
        RocksDbNative.rocksdb_writeoptions_destroy(_write);
        RocksDbNative.rocksdb_writeoptions_destroy(_writeSync);
        Claim?.Dispose();
        _closed.TrySetResult();
        return true;
    }

    /// <summary>
    /// Syncs the write-ahead log and records its last sequence number in <see cref="Mark"/>.
    /// </summary>
    /// <remarks>
    /// A synced log survives even an operating system crash. If the next start finds a shorter log,
    /// the log must therefore be damaged.
    /// </remarks>
    private void CompleteMark()
    {
        if (Mark is not { } mark)
        {
            return;
        }

        nint error = 0;
        var last = RocksDbNative.rocksdb_get_latest_sequence_number(handle);
        RocksDbNative.rocksdb_flush_wal(handle, 1, &error);
        if (error == 0)
        {
            mark.Advance(last, isSynced: true);
            mark.Complete();
        }
        else
        {
            RocksDbNative.rocksdb_free(error);
        }

        mark.Dispose();
    }

    private nint OptionsFor(ReadOnlySpan<byte> key, RocksSnapshot? snapshot)
    {
        var skips = RangeDeletions.CanSkip(key, ReusedNumbersMax);
        return snapshot?.OptionsFor(skips) ?? (skips ? _readSkipping : _read);
    }

    public static byte[] ToNullTerminated(string text) => Encoding.UTF8.GetBytes(text + '\0');

    /// <summary>Runs a native call that takes the handle and returns its error, or 0.</summary>
    public void Run(Func<nint, nint> call)
    {
        var referenced = false;
        try
        {
            DangerousAddRef(ref referenced);
            NativeFailure.ThrowIfAny(call(handle));
        }
        finally
        {
            if (referenced)
            {
                DangerousRelease();
            }
        }
    }
}
