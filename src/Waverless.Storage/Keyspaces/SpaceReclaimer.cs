using System.Globalization;
using Waverless.Storage.Apply;
using Waverless.Storage.Native;

namespace Waverless.Storage.Keyspaces;

/// <summary>Removes deleted records from the files, as on a full disk. Thread-safe.</summary>
/// <remarks>
/// RocksDB frees the space during compactions, which only new writes start. A full disk rejects these
/// writes, so this class compacts the range of the deleted keys.
/// </remarks>
internal sealed class SpaceReclaimer(RocksDatabase database)
{
    private readonly Lock _lock = new();
    private (byte[] First, byte[] Last)? _deleted;
    private Task? _running;
    private bool _isStopped;

    /// <summary>
    /// Returns whether a batch deletes data and adds none. The records that accompany a deletion, such
    /// as its events and its entry in the change log, do not count.
    /// </summary>
    public static bool IsDeletion(RecordBatch batch)
    {
        var (deletes, deletesData, addsRecords) = (false, false, false);
        for (var record = batch.Read(); record.MoveNext(); )
        {
            var space = SpaceOf(record.Key);
            if (record.Kind != BatchTag.Put)
            {
                deletes = true;
                deletesData |= space is KeySpace.Values or KeySpace.Records;
            }
            else if (space == KeySpace.Values)
            {
                return false;
            }
            else if (!record.Key.EndsWith(Kv.IndexMark.KeySuffix))
            {
                addsRecords |= space is KeySpace.Records or KeySpace.Events;
            }
        }

        return deletesData || (deletes && !addsRecords);
    }

    /// <summary>Adds the keys that a written batch has deleted to the next compaction.</summary>
    public void Track(RecordBatch batch)
    {
        for (var record = batch.Read(); record.MoveNext(); )
        {
            if (record.Kind != BatchTag.Put)
            {
                Add(record.Key, record.Kind == BatchTag.Delete ? record.Key : record.Value);
            }
        }
    }

    /// <summary>Starts a compaction if keys were deleted since the last one.</summary>
    public void Start()
    {
        lock (_lock)
        {
            if (_deleted is not null && !_isStopped)
            {
                _running ??= Task.Factory.StartNew(
                    Run,
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
            }
        }
    }

    /// <summary>Cancels the compaction. Call this method before the database is closed.</summary>
    public Task StopAsync()
    {
        lock (_lock)
        {
            if (_running is not null && !_isStopped)
            {
                database.Tables.CancelCompactions();
            }

            _isStopped = true;
            return _running ?? Task.CompletedTask;
        }
    }

    private static KeySpace SpaceOf(ReadOnlySpan<byte> key) =>
        key.Length < PartitionKeys.PrefixBytes
            ? KeySpace.Meta
            : (KeySpace)key[PartitionKeys.PrefixBytes - 1];

    /// <summary>Adds a range to the next compaction.</summary>
    public void Add(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        lock (_lock)
        {
            var (first, last) = _deleted ?? (from.ToArray(), to.ToArray());
            _deleted = (
                from.SequenceCompareTo(first) < 0 ? from.ToArray() : first,
                to.SequenceCompareTo(last) > 0 ? to.ToArray() : last
            );
        }
    }

    private void Run()
    {
        while (Take() is var (first, last))
        {
            database.Tables.Compact(first, last);
        }
    }

    private (byte[] First, byte[] Last)? Take()
    {
        lock (_lock)
        {
            if (_isStopped || _deleted is not { } range || HasBacklog())
            {
                _running = null;
                return null;
            }

            _deleted = null;
            return range;
        }
    }

    /// <summary>
    /// Returns whether RocksDB is behind with its own compactions. Another one would wait for them,
    /// which never ends if the disk has no room for them.
    /// </summary>
    private bool HasBacklog() =>
        int.TryParse(
            database.Property("rocksdb.num-files-at-level0"),
            CultureInfo.InvariantCulture,
            out var files
        )
        && files >= RocksOptions.SlowdownFiles - 3;
}
