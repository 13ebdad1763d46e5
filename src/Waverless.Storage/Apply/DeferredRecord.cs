using System.Buffers.Binary;
using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;
using Waverless.Timers;

namespace Waverless.Storage.Apply;

/// <summary>
/// Reads and writes the stored number of timers, delayed messages and idempotency keys of a
/// partition.
/// </summary>
internal static class DeferredRecord
{
    private const int ValueBytes = 3 * sizeof(long);

    /// <summary>
    /// Reads a partition's stored counts of timers, delayed messages and idempotency keys. Earlier
    /// versions did not store these counts. If they are missing, the method counts the records.
    /// </summary>
    public static DeferredCounts Load(IKeyspaceView keyspace, PartitionKeys keys)
    {
        Span<byte> key = stackalloc byte[PartitionKeys.PrefixBytes];
        keys.Prefix(key, KeySpace.Deferred);
        Span<byte> value = stackalloc byte[ValueBytes];
        return keyspace.Get(key, value) == ValueBytes && Read(value) is { } stored
            ? stored
            : Count(keyspace, keys);
    }

    /// <summary>Decodes stored counts. Returns null if the bytes are malformed.</summary>
    public static DeferredCounts? Read(ReadOnlySpan<byte> value) =>
        value.Length == ValueBytes
            ? new DeferredCounts(
                BinaryPrimitives.ReadInt64LittleEndian(value),
                BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(long)..]),
                BinaryPrimitives.ReadInt64LittleEndian(value[(2 * sizeof(long))..])
            )
            : null;

    /// <summary>
    /// Adds the record with the numbers of timers, delayed messages and idempotency keys to a
    /// batch.
    /// </summary>
    public static void Write(RecordBatch batch, PartitionKeys keys, in DeferredCounts counts)
    {
        keys.Prefix(
            batch.Put(PartitionKeys.PrefixBytes, ValueBytes, out var value),
            KeySpace.Deferred
        );
        BinaryPrimitives.WriteInt64LittleEndian(value, counts.Timers);
        BinaryPrimitives.WriteInt64LittleEndian(value[sizeof(long)..], counts.Messages);
        BinaryPrimitives.WriteInt64LittleEndian(value[(2 * sizeof(long))..], counts.Keys);
    }

    /// <summary>
    /// Returns how much a stored value adds to the partition's counts: one timer, one idempotency
    /// key, or nothing.
    /// </summary>
    public static DeferredCounts OfValue(KeyArea area, ReadOnlySpan<byte> key) =>
        area switch
        {
            KeyArea.System when TimerKeys.IsTimer(key) => new(1, 0),
            KeyArea.System when IdempotencyScope.IsRecordKey(key) => new(0, 0, 1),
            _ => default,
        };

    /// <summary>
    /// Returns how much an event adds to the partition's counts: one message if the event is
    /// delayed, otherwise nothing. Pass the event's key without the partition prefix.
    /// </summary>
    public static DeferredCounts OfEvent(ReadOnlySpan<byte> key) =>
        !key.IsEmpty && key[0] == (byte)EventState.Delayed ? new(0, 1) : default;

    private static DeferredCounts Count(IKeyspaceView keyspace, PartitionKeys keys)
    {
        var from = new byte[PartitionKeys.PrefixBytes + 1];
        keys.Prefix(from, KeySpace.Events)[0] = (byte)EventState.Delayed;
        return new DeferredCounts(
            CountRecords(keyspace, keys, TimerKeys.All),
            Count(keyspace, from),
            CountRecords(keyspace, keys, "idempotency/"u8)
        );
    }

    private static long CountRecords(
        IKeyspaceView keyspace,
        PartitionKeys keys,
        ReadOnlySpan<byte> prefix
    )
    {
        var from = new byte[PartitionKeys.PrefixBytes + prefix.Length];
        keys.Value(from, KeyArea.System, prefix);
        return Count(keyspace, from);
    }

    private static long Count(IKeyspaceView keyspace, byte[] from)
    {
        var to = from.ToArray();
        to[^1]++;
        var count = 0L;
        using var cursor = keyspace.OpenCursor(from, to);
        while (cursor.MoveNext())
        {
            count++;
        }

        return count;
    }
}
