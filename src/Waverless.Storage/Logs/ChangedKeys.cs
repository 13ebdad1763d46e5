using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Logs;

/// <summary>
/// Keys that were changed and ranges that were deleted in a partition since its last checkpoint. The
/// keys do not include the partition's prefix. Thread-safe.
/// </summary>
internal sealed class ChangedKeys
{
    private readonly Lock _gate = new();
    private readonly HashSet<byte[]> _keys = new(SpanKeyComparer.Instance);
    private readonly List<(byte[] From, byte[] To)> _ranges = [];

    /// <summary>Deleted ranges. They must be applied before the keys.</summary>
    public IReadOnlyList<(byte[] From, byte[] To)> Ranges
    {
        get
        {
            lock (_gate)
            {
                return [.. _ranges];
            }
        }
    }

    /// <summary>Adds the keys and ranges of a batch.</summary>
    public void Add(RecordBatch batch) => Add(batch.Read());

    /// <summary>
    /// Reads all remaining records from a reader and adds their keys and deleted ranges.
    /// </summary>
    public void Add(RecordReader reader)
    {
        lock (_gate)
        {
            var keys = _keys.GetAlternateLookup<ReadOnlySpan<byte>>();
            while (reader.MoveNext())
            {
                var key = reader.Key[MovedKeys.NumberBytes..];
                if (reader.Kind == RecordKind.DeleteRange)
                {
                    _ranges.Add((key.ToArray(), reader.Value[MovedKeys.NumberBytes..].ToArray()));
                }
                else
                {
                    keys.Add(key);
                }
            }
        }
    }

    /// <summary>
    /// Merges in the changes that a failed checkpoint did not store, so that the next checkpoint
    /// includes them.
    /// </summary>
    public void AddEarlier(ChangedKeys earlier)
    {
        lock (_gate)
        {
            _keys.UnionWith(earlier._keys);
            _ranges.InsertRange(0, earlier._ranges);
        }
    }

    /// <summary>
    /// Returns the keys in byte order, which matches the index of the checkpoint table.
    /// </summary>
    public IReadOnlyList<byte[]> GetSortedKeys()
    {
        lock (_gate)
        {
            var keys = _keys.ToArray();
            Array.Sort(keys, static (a, b) => a.AsSpan().SequenceCompareTo(b));
            return keys;
        }
    }
}
