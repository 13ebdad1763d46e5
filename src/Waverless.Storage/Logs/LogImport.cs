using System.Buffers.Binary;
using Waverless.Concurrency;
using Waverless.Kv.Logs;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Logs;

/// <summary>
/// Imports a partition's records from the shared log into the local engine. Each record in the log
/// starts with the partition number that the writing node used. The import replaces this number with
/// the local one.
/// </summary>
internal sealed class LogImport(EngineContext context, uint number) : ILogReader, IDisposable
{
    /// <summary>
    /// Number of bytes after which a checkpoint import can switch from write batches to bulk loading.
    /// Write batches are faster for small partitions, because bulk loading must sync a table file.
    /// </summary>
    public const int BatchedBytesMax = 16 * 1024 * 1024;

    private const int BatchBytesMax = 1024 * 1024;

    // A read that was cancelled can still deliver records, on another thread.
    private readonly Lock _gate = new();
    private bool _isDisposed;

    private readonly RecordBatch _batch = new();
    private TableLoad? _load;
    private bool _isInOrder = true;

    // The last key that was read from the checkpoint. Valid only while the keys arrive in order.
    private byte[] _key = new byte[256];
    private int _keyBytes = MovedKeys.NumberBytes;
    private long _batchedBytes;

    /// <summary>Advances with each record and entry.</summary>
    public ProgressWatch Progress { get; } = new(context.Time);

    /// <summary>The log entries that were read.</summary>
    public LogLength Length { get; private set; }

    public void AddRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            ImportRecord(key, value);
            Progress.Advance();
        }
    }

    public void AddEntry(ReadOnlySpan<byte> records)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            ImportEntry(records);
            Progress.Advance();
        }
    }

    private void ImportRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _isInOrder =
            _isInOrder && key.SequenceCompareTo(_key.AsSpan(MovedKeys.NumberBytes.._keyBytes)) > 0;
        if (!_isInOrder)
        {
            CompleteLoad();
            Put(key, value);
            return;
        }

        _keyBytes = MovedKeys.NumberBytes + key.Length;
        if (_key.Length < _keyBytes)
        {
            _key = new byte[_keyBytes * 2];
        }

        WriteKey(_key, key);
        if (_load is { } load)
        {
            load.Add(_key.AsSpan(0, _keyBytes), value);
            return;
        }

        Put(key, value);
        _batchedBytes += key.Length + value.Length;
        if (_batchedBytes > BatchedBytesMax)
        {
            _load = context.Keyspace.BeginLoad();
            _batchedBytes = 0;
        }
    }

    private void ImportEntry(ReadOnlySpan<byte> records)
    {
        CompleteLoad();
        var reader = RecordBatch.Read(records);
        Length = new(Length.Entries + 1, Length.Bytes + records.Length);
        while (reader.MoveNext())
        {
            var key = reader.Key[MovedKeys.NumberBytes..];
            switch (reader.Kind)
            {
                case BatchTag.Put:
                    Put(key, reader.Value);
                    break;
                case BatchTag.DeleteRange:
                    _batch.DeleteRange(
                        MovedKeys.AddPrefix(number, key),
                        MovedKeys.AddPrefix(number, reader.Value[MovedKeys.NumberBytes..])
                    );
                    break;
                default:
                    WriteKey(_batch.Delete(MovedKeys.NumberBytes + key.Length), key);
                    break;
            }
        }

        FlushIfFull();
    }

    /// <summary>Writes the remaining records.</summary>
    /// <exception cref="Kv.StorageException">The write failed.</exception>
    public void Flush()
    {
        CompleteLoad();
        WriteBatch();
    }

    /// <summary>Deletes the files of an incomplete import, and rejects further records.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _load?.Dispose();
        }
    }

    /// <summary>
    /// Makes the bulk-loaded checkpoint records visible, so that records written later overwrite them.
    /// </summary>
    private void CompleteLoad()
    {
        if (_load is { } load)
        {
            load.Complete();
            load.Dispose();
            _load = null;
        }
    }

    private void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        WriteKey(_batch.Put(MovedKeys.NumberBytes + key.Length, value.Length, out var to), key);
        value.CopyTo(to);
        FlushIfFull();
    }

    private void FlushIfFull()
    {
        if (_batch.Bytes > BatchBytesMax)
        {
            WriteBatch();
        }
    }

    private void WriteBatch()
    {
        if (_batch.Count > 0)
        {
            context.WriteOrThrow(_batch, sync: false);
            _batch.Clear();
        }
    }

    private void WriteKey(Span<byte> to, ReadOnlySpan<byte> key)
    {
        BinaryPrimitives.WriteUInt32BigEndian(to, number);
        key.CopyTo(to[MovedKeys.NumberBytes..]);
    }
}
