using Waverless.Kv.Logs;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Logs;

/// <summary>
/// Keys that were changed and ranges that were deleted by consecutive log entries of a partition.
/// The keys do not include the partition's prefix. Not thread-safe.
/// </summary>
internal sealed class ChangedKeys : ILogReader
{
    /// <summary>Approximate size of an array's header and its place in a collection.</summary>
    private const int OverheadBytes = 56;

    private readonly HashSet<byte[]> _keys = new(SpanKeyComparer.Instance);
    private readonly List<(byte[] From, byte[] To)> _ranges = [];

    /// <summary>Deleted ranges. They must be applied before the keys.</summary>
    public IReadOnlyList<(byte[] From, byte[] To)> Ranges => _ranges;

    /// <summary>Approximate memory in bytes that the keys and ranges use.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a changed key.</summary>
    public void AddRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_keys.GetAlternateLookup<ReadOnlySpan<byte>>().Add(key))
        {
            Bytes += key.Length + OverheadBytes;
        }
    }

    /// <summary>Adds the keys and deleted ranges of an encoded batch.</summary>
    public void AddEntry(ReadOnlySpan<byte> records)
    {
        var reader = RecordBatch.Read(records);
        while (reader.MoveNext())
        {
            var key = reader.Key[MovedKeys.NumberBytes..];
            if (reader.Kind == BatchTag.DeleteRange)
            {
                _ranges.Add((key.ToArray(), reader.Value[MovedKeys.NumberBytes..].ToArray()));
                Bytes += key.Length + reader.Value.Length + (2 * OverheadBytes);
            }
            else
            {
                AddRecord(key, default);
            }
        }
    }

    /// <summary>
    /// Returns the keys in byte order, which matches the index of the checkpoint table.
    /// </summary>
    public IReadOnlyList<byte[]> GetSortedKeys()
    {
        var keys = _keys.ToArray();
        Array.Sort(keys, static (a, b) => a.AsSpan().SequenceCompareTo(b));
        return keys;
    }
}
