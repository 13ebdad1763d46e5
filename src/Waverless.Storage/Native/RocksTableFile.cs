using System.Text;

namespace Waverless.Storage.Native;

/// <summary>
/// Writes a table file that can be added to a database with <see cref="RocksTables.Ingest"/>. Any
/// thread can use an instance, but only one thread at a time.
/// </summary>
internal sealed unsafe class RocksTableFile : IDisposable
{
    private nint _writer;

    /// <summary>Creates a file. Replaces an existing one.</summary>
    /// <exception cref="RocksDbException">The file cannot be created.</exception>
    public RocksTableFile(string path)
    {
        NativeLibraryResolver.EnsureRegistered();
        Path = path;
        var environment = RocksDbNative.rocksdb_envoptions_create();
        var options = RocksOptions.CreateForTables();
        _writer = RocksDbNative.rocksdb_sstfilewriter_create(environment, options);
        RocksDbNative.rocksdb_options_destroy(options);
        RocksDbNative.rocksdb_envoptions_destroy(environment);
        nint error = 0;
        fixed (byte* name = Encoding.UTF8.GetBytes(path + '\0'))
        {
            RocksDbNative.rocksdb_sstfilewriter_open(_writer, name, &error);
        }

        if (error != 0)
        {
            Dispose();
            throw NativeFailure.Take(error);
        }
    }

    /// <summary>Path of the file.</summary>
    public string Path { get; }

    /// <summary>Size of the records in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a record. Its key must be higher than all previous ones.</summary>
    /// <exception cref="RocksDbException">The write failed, or the keys are not in order.</exception>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        nint error = 0;
        fixed (byte* k = key)
        fixed (byte* v = value)
        {
            RocksDbNative.rocksdb_sstfilewriter_put(
                _writer,
                k,
                (nuint)key.Length,
                v,
                (nuint)value.Length,
                &error
            );
        }

        NativeFailure.ThrowIfAny(error);
        Bytes += key.Length + value.Length;
    }

    /// <summary>Completes the file and syncs it to disk.</summary>
    /// <exception cref="RocksDbException">The write failed.</exception>
    public void Finish()
    {
        nint error = 0;
        RocksDbNative.rocksdb_sstfilewriter_finish(_writer, &error);
        NativeFailure.ThrowIfAny(error);
    }

    /// <summary>Closes the file. The caller deletes it.</summary>
    public void Dispose()
    {
        if (_writer != 0)
        {
            RocksDbNative.rocksdb_sstfilewriter_destroy(_writer);
            _writer = 0;
        }
    }
}
