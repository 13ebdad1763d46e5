using Waverless.Kv.Logs;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Logs;

/// <summary>
/// Keys that were changed and ranges that were deleted by consecutive log entries of a partition.
/// The keys do not include the partition's prefix. Not thread-safe.
/// </summary>
/// <param name="after">Revision before the first entry, if no checkpoint has read the entries.</param>
internal sealed class ChangedKeys(ulong after = ulong.MaxValue) : ILogReader
{
    /// <summary>Approximate size of an array's header and its place in a collection.</summary>
    private const int OverheadBytes = 56;

    private readonly HashSet<byte[]> _keys = new(SpanKeyComparer.Instance);
    private readonly List<(byte[] From, byte[] To)> _ranges = [];
    private long _countedBytes;

    /// <summary>Deleted ranges. They must be applied before the keys.</summary>
    public IReadOnlyList<(byte[] From, byte[] To)> Ranges => _ranges;

    /// <summary>Approximate memory in bytes that the keys and ranges use.</summary>
    public long Bytes { get; private set; }

    /// <summary>Counts <see cref="Bytes"/> as shared memory. Returns false if the keys do not fit.</summary>
    public bool TryCount(SharedBytes shared)
    {
        if (!shared.TryTake(Bytes - _countedBytes))
        {
            return false;
        }

        _countedBytes = Bytes;
        return true;
    }

    /// <summary>Returns the memory that <see cref="TryCount"/> has taken.</summary>
    public void Uncount(SharedBytes shared) =>
        shared.Return(Interlocked.Exchange(ref _countedBytes, 0));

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
            else if (
                reader.Kind == BatchTag.Delete
                && IsNewEvent(key)
                && _keys.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key)
            )
            {
                Bytes -= key.Length + OverheadBytes;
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

    // The key of an event contains the revision that created it, so no earlier checkpoint has a new one.
    private bool IsNewEvent(ReadOnlySpan<byte> key) =>
        key[0] == (byte)KeySpace.Events
        && PartitionKeys.ReadPosition(key[^PartitionKeys.PositionBytes..]).Revision > after;
}
