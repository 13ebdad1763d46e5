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

            if (
                hidden?.Contains((KeyArea)listed[sizeof(long)], listed[(sizeof(long) + 1)..])
                == true
            )
            {
                continue;
            }

            found.Add(
                new ExpiringKey(
                    (KeyArea)listed[sizeof(long)],
                    new KvKey(listed[(sizeof(long) + 1)..].ToArray()),
                    BinaryPrimitives.ReadUInt64LittleEndian(cursor.Value),
                    deadlineMs
                )
            );
        }

        return found;
    }
}
