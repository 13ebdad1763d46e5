using System.Buffers;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Logs;

namespace Waverless.Storage.Engine;

/// <summary>Reads single values of a partition.</summary>
internal static class ValueReader
{
    private const int StackBytes = 1024;

    /// <summary>
    /// Reads a value that the shared log has confirmed, and copies it to a buffer writer.
    /// </summary>
    public static KvRead GetConfirmed(
        IKeyspaceView newest,
        LogQueue queue,
        PartitionKeys keys,
        KeyArea area,
        ReadOnlySpan<byte> key,
        in ReadTime time,
        IBufferWriter<byte> into
    )
    {
        // Reading the newest data is faster than reading a snapshot, but is allowed only if the
        // shared log has confirmed every commit. That is usually the case.
        if (queue.IsConfirmed(out var stamp))
        {
            var fullBytes = PartitionKeys.PrefixBytes + key.Length;
            var full = fullBytes <= StackBytes ? stackalloc byte[fullBytes] : new byte[fullBytes];
            keys.Value(full, area, key);
            using var value = newest.Pin(full);
            if (queue.IsUnchanged(stamp))
            {
                return value.IsFound ? Copy(area, key, value.Bytes, time, into) : KvRead.Absent;
            }
        }

        using var confirmed = queue.OpenConfirmed();
        return Get(confirmed, keys, area, key, time, into);
    }

    /// <summary>Reads a value and copies it to a buffer writer.</summary>
    public static KvRead Get(
        IKeyspaceView keyspace,
        PartitionKeys keys,
        KeyArea area,
        ReadOnlySpan<byte> key,
        in ReadTime time,
        IBufferWriter<byte> into
    )
    {
        var fullBytes = PartitionKeys.PrefixBytes + key.Length;
        var full = fullBytes <= StackBytes ? stackalloc byte[fullBytes] : new byte[fullBytes];
        keys.Value(full, area, key);
        using var value = keyspace.Pin(full);
        return value.IsFound ? Copy(area, key, value.Bytes, time, into) : KvRead.Absent;
    }

    private static KvRead Copy(
        KeyArea area,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> stored,
        in ReadTime time,
        IBufferWriter<byte> into
    )
    {
        var deadlineMs = StoredValue.DeadlineMs(stored);
        if (time.HasExpired(area, key, deadlineMs))
        {
            return KvRead.Absent;
        }

        var value = StoredValue.Bytes(stored);
        if (!value.IsEmpty)
        {
            value.CopyTo(into.GetSpan(value.Length));
            into.Advance(value.Length);
        }

        return new KvRead(true, StoredValue.Revision(stored), value.Length, deadlineMs);
    }
}
