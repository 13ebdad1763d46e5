using System.Buffers.Binary;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>Removes the values of a key from the change log.</summary>
internal static class ValueHistory
{
    /// <summary>
    /// Rewrites the change log records that contain values of a key, and adds them to a batch. The
    /// rewritten records omit the values but still show when the key was written. They omit the
    /// key's index entries entirely, because the keys of those entries contain indexed values.
    /// </summary>
    public static void Remove(
        IKeyspaceView keyspace,
        PartitionKeys keys,
        RecordBatch batch,
        in CommitOperation forget
    )
    {
        var changed = new ChangeRecord();
        var tenant =
            forget.Tag == CommitTag.ForgetTenant ? RecordOwner.Decode(forget.Key, new()) : null;
        using var log = KeyspaceScan.OpenChangeLog(keyspace, keys, forget.Number);
        while (log.MoveNext())
        {
            var number = BinaryPrimitives.ReadUInt64BigEndian(log.Key[PartitionKeys.PrefixBytes..]);
            if (number > forget.Position.Revision)
            {
                return;
            }

            if (TryRemove(log.Value, forget.Key, tenant, changed))
            {
                batch.Put(log.Key, changed.Encoded);
            }
        }
    }

    private static bool TryRemove(
        ReadOnlySpan<byte> record,
        ReadOnlySpan<byte> key,
        RecordOwner? tenant,
        ChangeRecord changed
    )
    {
        var isFound = false;
        var changes = new ChangeRecordReader(record);
        changed.Begin(changes.StoreTimeMs);
        while (changes.MoveNext())
        {
            if (tenant?.OwnsKey(changes.Key) ?? DerivedKeys.HasSource(changes.Key, key))
            {
                isFound = true;
                continue;
            }

            var isForgotten = changes.HasValue && changes.Key.SequenceEqual(key);
            isFound |= isForgotten;
            if (changes.Kind == KvChangeKind.Delete)
            {
                changed.Delete(changes.Key);
            }
            else if (changes.Kind == KvChangeKind.Expire)
            {
                changed.Expire(changes.Key);
            }
            else if (changes.HasValue && !isForgotten)
            {
                changed.Set(changes.Key, changes.Value, changes.DeadlineMs);
            }
            else
            {
                changed.SetWithoutValue(changes.Key);
            }
        }

        if (!changes.Writer.IsEmpty)
        {
            changed.SetWriter(changes.Writer);
        }

        return isFound;
    }
}
