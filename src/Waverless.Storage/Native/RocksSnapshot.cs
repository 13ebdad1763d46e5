namespace Waverless.Storage.Native;

/// <summary>
/// A database snapshot and its native read options. The database stays open until the snapshot is
/// disposed. Reads are thread-safe, but must finish before the snapshot is disposed.
/// </summary>
internal sealed class RocksSnapshot : IDisposable
{
    private readonly RocksDatabase _database;
    private readonly nint _databaseHandle;
    private readonly nint _skippingOptions;
    private nint _fullOptions;
    private int _disposed;

    internal RocksSnapshot(RocksDatabase database, nint handle)
    {
        _database = database;
        _databaseHandle = handle;
        Handle = RocksDbNative.rocksdb_create_snapshot(handle);
        _skippingOptions = CreateOptions(skipsRangeDeletions: true);
    }

    /// <summary>Handle of the native snapshot.</summary>
    public nint Handle { get; }

    /// <summary>Returns the native options for reading the snapshot.</summary>
    public nint OptionsFor(bool skipsRangeDeletions)
    {
        if (skipsRangeDeletions)
        {
            return _skippingOptions;
        }

        // Created on first use, because few snapshots need these options.
        var whole = Volatile.Read(ref _fullOptions);
        if (whole != 0)
        {
            return whole;
        }

        var created = CreateOptions(skipsRangeDeletions: false);
        whole = Interlocked.CompareExchange(ref _fullOptions, created, 0);
        if (whole == 0)
        {
            return created;
        }

        RocksDbNative.rocksdb_readoptions_destroy(created);
        return whole;
    }

    /// <inheritdoc />
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        RocksDbNative.rocksdb_readoptions_destroy(_skippingOptions);
        if (_fullOptions != 0)
        {
            RocksDbNative.rocksdb_readoptions_destroy(_fullOptions);
        }

        RocksDbNative.rocksdb_release_snapshot(_databaseHandle, Handle);
        _database.DangerousRelease();
    }

    private nint CreateOptions(bool skipsRangeDeletions)
    {
        var options = RocksDbNative.rocksdb_readoptions_create();
        RocksDbNative.rocksdb_readoptions_set_ignore_range_deletions(
            options,
            skipsRangeDeletions ? (byte)1 : (byte)0
        );
        RocksDbNative.rocksdb_readoptions_set_snapshot(options, Handle);
        return options;
    }
}
