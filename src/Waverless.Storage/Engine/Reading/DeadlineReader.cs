using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Relocation;

namespace Waverless.Storage.Engine;

/// <summary>Reads a partition's index of deadlines.</summary>
internal static class DeadlineReader
{
    /// <summary>
    /// Returns up to <paramref name="limit"/> keys whose deadlines are within a time range, earliest first.
    /// </summary>
    public static List<ExpiringKey> Read(
        IKeyspaceView keyspace,
        PartitionKeys keys,
        long fromMs,
        long untilMs,
        int limit,
        in ReadTime time,
        HiddenRecords? hidden = null
    )
    {
        var found = new List<ExpiringKey>();
        using var cursor = KeyspaceScan.OpenDeadlines(keyspace, keys, fromMs);
        while (found.Count < limit && cursor.MoveNext())
        {
            var listed = cursor.Key[PartitionKeys.PrefixBytes..];
            var deadlineMs = BinaryPrimitives.ReadInt64BigEndian(listed);
            if (deadlineMs > untilMs)
            {
                break;
            }

            var area = (KeyArea)listed[sizeof(long)];
            var key = listed[(sizeof(long) + 1)..];
            if (hidden?.Contains(area, key) == true || time.PostponesExpiry(area, key, deadlineMs))
            {
                continue;
            }

            found.Add(
                new ExpiringKey(
                    area,
                    new KvKey(key.ToArray()),
                    BinaryPrimitives.ReadUInt64LittleEndian(cursor.Value),
                    deadlineMs
                )
            );
        }

        return found;
    }
}
