using System.Numerics;
using System.Runtime.InteropServices;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Keyspaces;

/// <summary>Keeps small values that were read, and follows all writes. Thread-safe.</summary>
/// <remarks>
/// Each key has one slot, which it shares with other keys. A reader takes <see cref="Clock"/> before it
/// reads or opens its snapshot. It may use and fill a slot only if no write has touched the slot since then.
/// </remarks>
internal sealed class RecentRecords
{
    /// <summary>Maximum size of a key and its value.</summary>
    public const int RecordBytesMax = 1_024;

    /// <summary>Maximum number of records.</summary>
    public const int SlotsMax = 65_536;

    private const int LockCount = 64;

    private readonly Lock[] _locks = [.. Enumerable.Range(0, LockCount).Select(_ => new Lock())];
    private readonly Slot[] _slots;
    private long _clock;

    // Writes of ranges and files, which count as writes to all slots.
    private int _wideWriters;
    private long _wideChangedAt;

    /// <param name="bytesMax">Memory for the records.</param>
    public RecentRecords(long bytesMax)
    {
        var count = (uint)Math.Clamp(bytesMax / RecordBytesMax, 1, SlotsMax);
        _slots = new Slot[1 << BitOperations.Log2(count)];
    }

    /// <summary>Number of writes that have ended.</summary>
    public long Clock => Volatile.Read(ref _clock);

    /// <summary>Returns whether a record is a value. Other records are seldom read twice.</summary>
    public static bool Covers(ReadOnlySpan<byte> key) =>
        key.Length > PartitionKeys.PrefixBytes
        && (KeySpace)key[PartitionKeys.PrefixBytes - 1] is KeySpace.Values or KeySpace.Records;

    /// <summary>Pins a value, or finds its absence. Returns false if the database must be read.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, long since, out PinnedValue value)
    {
        var index = IndexOf(key);
        lock (LockOf(index))
        {
            ref var slot = ref _slots[index];
            var isKnown = IsUnchanged(slot, since) && slot.Has(key);
            value = isKnown ? slot.Pin() : default;
            return isKnown;
        }
    }

    /// <summary>Keeps what a reader has found in the database.</summary>
    public void Add(ReadOnlySpan<byte> key, long since, in PinnedValue value)
    {
        var index = IndexOf(key);
        lock (LockOf(index))
        {
            ref var slot = ref _slots[index];
            if (IsUnchanged(slot, since) && Fits(key, value.Bytes))
            {
                slot.Set(key, value.Bytes, value.IsFound);
            }
        }
    }

    public void BeginWrite(RecordBatch batch)
    {
        for (var record = batch.Read(); record.MoveNext(); )
        {
            if (IsWide(record))
            {
                BeginWideWrite();
            }
            else if (record.Kind != BatchTag.DeleteRange && Covers(record.Key))
            {
                var index = IndexOf(record.Key);
                lock (LockOf(index))
                {
                    _slots[index].Writers++;
                }
            }
        }
    }

    /// <param name="batch">The batch of <see cref="BeginWrite"/>.</param>
    /// <param name="isWritten">False if the write has failed, so that its effect is unknown.</param>
    public void EndWrite(RecordBatch batch, bool isWritten)
    {
        var now = Interlocked.Increment(ref _clock);
        for (var record = batch.Read(); record.MoveNext(); )
        {
            if (IsWide(record))
            {
                EndWideWrite();
            }
            else if (record.Kind != BatchTag.DeleteRange && Covers(record.Key))
            {
                EndWrite(record, isWritten, now);
            }
        }
    }

    /// <summary>Empties the table, and keeps it empty until <see cref="EndWideWrite"/>.</summary>
    public void BeginWideWrite()
    {
        Interlocked.Increment(ref _wideWriters);
        for (var first = 0; first < LockCount; first++)
        {
            lock (_locks[first])
            {
                for (var index = first; index < _slots.Length; index += LockCount)
                {
                    _slots[index].Clear();
                }
            }
        }
    }

    public void EndWideWrite()
    {
        // The lock keeps the times of two writes in order.
        lock (_locks[0])
        {
            Volatile.Write(ref _wideChangedAt, Interlocked.Increment(ref _clock));
        }

        Interlocked.Decrement(ref _wideWriters);
    }

    private static bool Fits(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key.Length + value.Length <= RecordBytesMax;

    /// <summary>Returns whether a record deletes a range that can contain values.</summary>
    private static bool IsWide(in RecordBatchReader record) =>
        record.Kind == BatchTag.DeleteRange
        && (
            record.Key.CommonPrefixLength(record.Value) < PartitionKeys.PrefixBytes
            || Covers(record.Value)
        );

    private void EndWrite(in RecordBatchReader record, bool isWritten, long now)
    {
        var index = IndexOf(record.Key);
        lock (LockOf(index))
        {
            ref var slot = ref _slots[index];
            slot.Writers--;
            slot.ChangedAt = Math.Max(slot.ChangedAt, now);
            if (!slot.Has(record.Key))
            {
                return;
            }

            // The order of overlapping writes is unknown.
            if (isWritten && slot.Writers == 0 && Fits(record.Key, record.Value))
            {
                slot.Set(record.Key, record.Value, record.Kind == BatchTag.Put);
            }
            else
            {
                slot.Clear();
            }
        }
    }

    private bool IsUnchanged(in Slot slot, long since) =>
        slot.Writers == 0
        && slot.ChangedAt <= since
        && Volatile.Read(ref _wideWriters) == 0
        && Volatile.Read(ref _wideChangedAt) <= since;

    private int IndexOf(ReadOnlySpan<byte> key) =>
        SpanKeyComparer.Instance.GetHashCode(key) & (_slots.Length - 1);

    private Lock LockOf(int index) => _locks[index % LockCount];

    /// <summary>Reuses its array unless a reader has pinned it, so that writes leave no garbage.</summary>
    private struct Slot
    {
        private const int HeaderBytes = sizeof(int);

        public long ChangedAt;
        public int Writers;

        // The number of readers, the key and the value. Null if the slot is empty.
        private byte[]? _record;
        private short _keyBytes;

        // -1 if the key has no value.
        private short _valueBytes;

        private readonly ref int Readers => ref MemoryMarshal.AsRef<int>(_record.AsSpan());

        public readonly bool Has(ReadOnlySpan<byte> key) =>
            _record is not null && _record.AsSpan(HeaderBytes, _keyBytes).SequenceEqual(key);

        public readonly PinnedValue Pin() =>
            _valueBytes < 0
                ? default
                : new(_record.AsSpan(HeaderBytes + _keyBytes, _valueBytes), ref Readers);

        public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isPresent)
        {
            var bytes = HeaderBytes + key.Length + value.Length;
            if (_record is null || _record.Length < bytes || Volatile.Read(ref Readers) != 0)
            {
                _record = new byte[bytes];
            }

            key.CopyTo(_record.AsSpan(HeaderBytes));
            value.CopyTo(_record.AsSpan(HeaderBytes + key.Length));
            _keyBytes = (short)key.Length;
            _valueBytes = (short)(isPresent ? value.Length : -1);
        }

        // Does not touch the pages of slots that were never used.
        public void Clear()
        {
            if (_record is not null)
            {
                _record = null;
            }
        }
    }
}
