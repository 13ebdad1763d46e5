using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Objects;

namespace Waverless.Storage.Moves;

/// <summary>
/// Reads the records of a partition from a snapshot, and then the records that have changed since the
/// snapshot was taken. The records contain the chunks that this node has in files.
/// </summary>
internal sealed class PartitionExport : IPartitionExport
{
    /// <summary>
    /// Maximum number of changed records that are tracked during a copy. If there are more, the
    /// copy starts again.
    /// </summary>
    public const int TouchedMax = 262_144;

    private const int FirstValueBytes = 4096;

    private readonly IKeyspace _keyspace;
    private readonly Partition _partition;
    private readonly TouchedKeys _touched;
    private readonly IKeyspaceView _view;
    private readonly KeyCursor _cursor;
    private readonly SnapshotChunks _chunks;
    private bool _isAtEnd;
    private byte[] _value = new byte[FirstValueBytes];

    public PartitionExport(IKeyspace keyspace, ObjectPlaces objects, Partition partition)
    {
        _keyspace = keyspace;
        _partition = partition;

        // Start tracking changed keys before the snapshot is taken, so that no write is missed.
        _touched = new TouchedKeys(TouchedMax);
        partition.TrackKeys(_touched);
        _chunks = new SnapshotChunks(objects, partition.Keys);
        _view = keyspace.OpenSnapshot();
        _cursor = MovedKeys.OpenAll(_view, partition.Keys.Number);
    }

    public uint Incarnation => _partition.Identity.Incarnation;

    public ulong LastRevision => _partition.Progress.Last;

    public bool HasOverflowed => _touched.HasOverflowed;

    public int ChangedCount => _touched.Count;

    public bool ReadNext(List<MovedRecord> into, int bytesMax)
    {
        for (var bytes = 0; bytes < bytesMax; bytes += into[^1].Bytes)
        {
            // A native cursor must not be moved again after it has reached its end.
            _isAtEnd = _isAtEnd || !_cursor.MoveNext();
            if (_isAtEnd)
            {
                return into.Count > 0;
            }

            var rest = _cursor.Key[MovedKeys.NumberBytes..];
            into.Add(new MovedRecord(rest.ToArray(), Copy(rest, _cursor.Value)));
        }

        return true;
    }

    public bool ReadChanged(List<MovedRecord> into, int bytesMax)
    {
        for (var bytes = 0; bytes < bytesMax; bytes += into[^1].Bytes)
        {
            if (_touched.TakeRange() is { } range)
            {
                Touch(range.From, range.To);
                into.Add(new MovedRecord(range.From, null, range.To));
            }
            else if (_touched.TakeKey() is { } key)
            {
                into.Add(new MovedRecord(key, Read(key)));
            }
            else
            {
                return into.Count > 0;
            }
        }

        return true;
    }

    public void Dispose()
    {
        _partition.TrackKeys(null);
        _cursor.Dispose();
        _view.Dispose();
        _chunks.Dispose();
    }

    private byte[] Copy(ReadOnlySpan<byte> rest, ReadOnlySpan<byte> stored) =>
        rest is [(byte)KeySpace.Records, .. var key] && ChunkRun.IsContent(key)
            ? _chunks.Inline(stored)
            : stored.ToArray();

    /// <summary>
    /// Finds the keys that were written to a range after the range was deleted. Marks these keys as
    /// changed, so that they are copied again.
    /// </summary>
    private void Touch(byte[] from, byte[] to)
    {
        var number = _partition.Keys.Number;
        using var cursor = _keyspace.OpenCursor(
            MovedKeys.AddPrefix(number, from),
            MovedKeys.AddPrefix(number, to)
        );
        while (cursor.MoveNext())
        {
            _touched.Add(cursor.Key[MovedKeys.NumberBytes..].ToArray());
        }
    }

    private ReadOnlyMemory<byte>? Read(byte[] rest)
    {
        var key = MovedKeys.AddPrefix(_partition.Keys.Number, rest);
        while (true)
        {
            var length = _keyspace.Get(key, _value);
            if (length < 0)
            {
                return null;
            }

            if (length <= _value.Length)
            {
                return Copy(rest, _value.AsSpan(0, length));
            }

            _value = new byte[length];
        }
    }
}
