using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Relocation;

namespace Waverless.Storage.Engine;

/// <summary>Reads ranges of a partition's values, one page at a time.</summary>
internal static class RangeReader
{
    /// <summary>
    /// Reads a page. The page has at least one entry, unless the range is empty or the limit is 0.
    /// </summary>
    public static KvPage Scan(
        IKeyspaceView keyspace,
        PartitionKeys keys,
        KeyArea area,
        in KvRange range,
        in ReadTime time,
        KvLimits limits,
        HiddenRecords? hidden = null
    )
    {
        var limit = Math.Min(range.Limit, limits.PageEntriesMax);
        if (limit <= 0)
        {
            return new KvPage([], range.From);
        }

        var (from, to) = BoundsOf(keys, area, range);
        using var cursor = keyspace.OpenCursor(from, to);
        var entries = new List<KvEntry>();
        var memory = default(PageMemory);
        var bytes = 0;
        for (
            var found = range.Reverse ? cursor.MoveToLast() : cursor.MoveNext();
            found;
            found = range.Reverse ? cursor.MovePrevious() : cursor.MoveNext()
        )
        {
            var stored = cursor.Value;
            var deadlineMs = StoredValue.DeadlineMs(stored);
            var key = cursor.Key[PartitionKeys.PrefixBytes..];
            if (time.HasExpired(area, key, deadlineMs) || hidden?.Contains(area, key) == true)
            {
                continue;
            }

            var value = range.IsKeysOnly ? default : StoredValue.Bytes(stored);
            bytes += key.Length + value.Length;
            if (entries.Count == limit || (entries.Count > 0 && bytes > limits.PageBytesMax))
            {
                return new KvPage(entries, new KvKey(key.ToArray()));
            }

            entries.Add(
                new KvEntry(
                    new KvKey(memory.Copy(key)),
                    memory.Copy(value),
                    StoredValue.Revision(stored),
                    deadlineMs
                )
            );
        }

        return new KvPage(entries, null);
    }

    /// <summary>Reads the newest entries of an index from memory. Null if a scan is needed.</summary>
    public static KvPage? ReadTail(
        IKeyspace keyspace,
        PartitionKeys keys,
        KeyArea area,
        in KvRange range,
        KvLimits limits
    )
    {
        if (
            !range.Reverse
            || area != KeyArea.System
            || keyspace is not RocksKeyspace { Tails: { } tails }
        )
        {
            return null;
        }

        var (from, to) = BoundsOf(keys, area, range);
        var limit = Math.Min(range.Limit, limits.PageEntriesMax);
        if (limit <= 0 || tails.ReadLast(from, to, limit + 1) is not { } last)
        {
            return null;
        }

        var all = last.ConvertAll(record => new KvEntry(
            new(record.Key.AsMemory(PartitionKeys.PrefixBytes)),
            StoredValue.Bytes(record.Value).ToArray(),
            StoredValue.Revision(record.Value)
        ));
        return all.Count > limit ? new KvPage(all[..limit], all[limit].Key) : new KvPage(all, null);
    }

    private static (byte[] From, byte[] To) BoundsOf(
        PartitionKeys keys,
        KeyArea area,
        in KvRange range
    )
    {
        var from = new byte[PartitionKeys.PrefixBytes + range.From.Span.Length];
        keys.Value(from, area, range.From.Span);
        var to = new byte[PartitionKeys.PrefixBytes + range.To.Span.Length];
        if (range.To.Span.IsEmpty)
        {
            keys.Prefix(to, PartitionKeys.SpaceOf(area) + 1);
        }
        else
        {
            keys.Value(to, area, range.To.Span);
        }

        return (from, to);
    }
}
