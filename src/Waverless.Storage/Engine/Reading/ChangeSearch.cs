using System.Buffers.Binary;
using Waverless.History;
using Waverless.Kv;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Engine;

/// <summary>Finds the changes of one key by reading a partition's change log backwards.</summary>
internal static class ChangeSearch
{
    public static KeyChanges Read(
        EngineContext context,
        Partition partition,
        ReadOnlySpan<byte> key,
        in ChangeQuery query
    )
    {
        var changes = new List<KeyChange>();
        var floor = partition.Progress.Floor;
        using var log = KeyspaceScan.OpenChangeLog(context.Keyspace, partition.Keys, floor);
        if (FirstRevision.IsCreation(context.Keyspace, partition.Keys, floor + 1))
        {
            // The log starts with the creation of the partition, so it contains all changes.
            floor = 0;
        }

        var isCovered = floor == 0;
        for (var isThere = log.MoveToLast(); isThere; isThere = log.MovePrevious())
        {
            var number = BinaryPrimitives.ReadUInt64BigEndian(log.Key[PartitionKeys.PrefixBytes..]);
            var record = new ChangeRecordReader(log.Value);
            if (number > query.UpTo || record.StoreTimeMs > query.UntilMs)
            {
                continue;
            }

            isCovered = true;
            if (Find(record, number, key) is not { } change)
            {
                continue;
            }

            if (changes.Count == query.Limit)
            {
                return new KeyChanges(changes, floor, isCovered, IsLast: false);
            }

            changes.Add(change);
        }

        return new KeyChanges(changes, floor, isCovered, IsLast: true);
    }

    /// <summary>Returns the last change of the key in a commit. Null if there is none.</summary>
    private static KeyChange? Find(ChangeRecordReader record, ulong number, ReadOnlySpan<byte> key)
    {
        KeyChange? found = null;
        while (record.MoveNext())
        {
            if (record.Key.SequenceEqual(key))
            {
                var value = record.HasValue ? record.Value.ToArray() : null;
                found = new KeyChange(number, record.StoreTimeMs, record.Kind, value)
                {
                    DeadlineMs = record.DeadlineMs,
                };
            }
        }

        return found is null || record.Writer.IsEmpty
            ? found
            : found with
            {
                Writer = CommitWriter.Decode(record.Writer),
            };
    }
}
