using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Logs;

namespace Waverless.Storage.Engine;

/// <summary>
/// Limits the commits, bytes and age of a partition's change log. The partition's sequencer serializes the
/// calls, unless a member is thread-safe.
/// </summary>
/// <remarks>
/// The caller publishes the log's floor (the newest removed revision) before the batch is written. Readers
/// therefore never mistake a gap for the start of the log.
/// </remarks>
internal sealed class ChangeLogTrimmer(
    EngineContext context,
    PartitionKeys keys,
    PartitionProgress progress
)
{
    private const int StepsPerLog = 8;
    private const int SectionBytes = 16 * 1024;

    private readonly int _kept = context.Limits.ChangeLogCommitsMax;
    private readonly int _step = Math.Max(1, context.Limits.ChangeLogCommitsMax / StepsPerLog);

    // Sizes of consecutive parts of the log, so that a trim reads no records. Null until a limit needs them.
    private Queue<(ulong Last, long Bytes)>? _sections;
    private long _openBytes;
    private long _bytes;
    private ulong _expired;

    /// <summary>Adds the deletion of the oldest records to a batch if the log exceeds a limit.</summary>
    public void TrimInto(RecordBatch batch, PartitionState state)
    {
        var floor = Math.Max(Volatile.Read(ref _expired), FloorBySize(state));
        if (state.LastRevision - state.ChangeLogFloor >= (ulong)(_kept + _step))
        {
            floor = Math.Max(floor, state.LastRevision - (ulong)_kept);
        }

        if (floor > state.ChangeLogFloor)
        {
            Add(batch, state.ChangeLogFloor, floor);
            state.ChangeLogFloor = floor;
        }
    }

    /// <summary>Adds the <see cref="DefaultLimitsMark"/> to the first batch of a partition.</summary>
    public void MarkInto(RecordBatch batch, PartitionState state)
    {
        if (state.NeedsLimitsMark)
        {
            DefaultLimitsMark.AddTo(batch, keys);
            state.NeedsLimitsMark = false;
        }
    }

    /// <summary>Updates the size after a batch was written.</summary>
    public void OnWritten(PartitionState state)
    {
        if (_sections is { } sections)
        {
            Count(sections, state.LastRevision, state.AddedChangeBytes);
            while (sections.TryPeek(out var oldest) && oldest.Last <= state.ChangeLogFloor)
            {
                _bytes -= sections.Dequeue().Bytes;
            }
        }

        state.AddedChangeBytes = 0;
    }

    /// <summary>
    /// Makes the next commit remove the changes up to a store time. Returns false if there are none.
    /// Thread-safe.
    /// </summary>
    /// <remarks>
    /// The last commit with changes stays. It has only current values, and a watch that has missed nothing
    /// reconnects before that commit.
    /// </remarks>
    public bool MarkExpired(long untilMs)
    {
        if (
            !context.Limits.HasChangeLogRetention
            && !DefaultLimitsMark.Exists(context.Keyspace, keys)
        )
        {
            return false;
        }

        var (expired, previous, last) = (0UL, 0UL, progress.Last);
        using var log = KeyspaceScan.OpenChangeLog(context.Keyspace, keys, progress.Floor);
        while (log.MoveNext() && RevisionOf(log) <= last)
        {
            var record = new ChangeRecordReader(log.Value);
            var isOld = record.StoreTimeMs <= untilMs;
            if (record.MoveNext())
            {
                (expired, previous) = (previous, isOld ? RevisionOf(log) : 0);
            }

            if (!isOld && previous == 0)
            {
                break;
            }
        }

        Volatile.Write(ref _expired, expired);
        return expired > 0;
    }

    /// <summary>Returns the approximate size of the log. 0 if the store is closed. Thread-safe.</summary>
    public long EstimateBytes()
    {
        Span<byte> from = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        Span<byte> to = stackalloc byte[PartitionKeys.PrefixBytes];
        keys.ChangeLog(from, progress.Floor + 1);
        keys.Prefix(to, KeySpace.ChangeLog + 1);
        try
        {
            return _sections is null
                ? context.Keyspace.ApproximateBytes(from, to)
                : Volatile.Read(ref _bytes);
        }
        catch (StorageException)
        {
            return 0;
        }
    }

    private static ulong RevisionOf(KeyCursor log) =>
        BinaryPrimitives.ReadUInt64BigEndian(log.Key[PartitionKeys.PrefixBytes..]);

    private static long DefaultBytesMaxOf(PartitionState state) =>
        state.HasDefaultLimits
            ? StorageLimits.ChangeLogBytesDefault
            : Math.Max(state.QuotaBytes, StorageLimits.ChangeLogBytesDefault);

    private ulong FloorBySize(PartitionState state)
    {
        var max = context.Limits.ChangeLogBytesMax ?? DefaultBytesMaxOf(state);
        if (max == long.MaxValue)
        {
            return 0;
        }

        // The entries of a shared log contain earlier values too.
        max -= context.SharedLog is null ? 0 : PartitionCheckpoint.LogBytesOf(context.Limits);
        _sections ??= Measure(state.ChangeLogFloor);
        var (floor, bytes) = (0UL, _bytes + state.AddedChangeBytes);
        if (bytes <= max)
        {
            return 0;
        }

        foreach (var section in _sections)
        {
            // A watch cannot have read the unconfirmed commits, and may be reading the last confirmed one.
            if (bytes <= max - (max / StepsPerLog) || section.Last >= progress.Last)
            {
                break;
            }

            (floor, bytes) = (section.Last, bytes - section.Bytes);
        }

        return floor;
    }

    private Queue<(ulong, long)> Measure(ulong floor)
    {
        var sections = new Queue<(ulong, long)>();
        _bytes = _openBytes = 0;
        using var log = KeyspaceScan.OpenChangeLog(context.Keyspace, keys, floor);
        while (log.MoveNext())
        {
            Count(sections, RevisionOf(log), log.Key.Length + log.Value.Length);
        }

        return sections;
    }

    private void Count(Queue<(ulong, long)> sections, ulong revision, long bytes)
    {
        _bytes += bytes;
        _openBytes += bytes;
        if (_openBytes >= SectionBytes)
        {
            sections.Enqueue((revision, _openBytes));
            _openBytes = 0;
        }
    }

    private void Add(RecordBatch batch, ulong from, ulong floor)
    {
        Span<byte> first = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        Span<byte> end = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        Span<byte> key = stackalloc byte[PartitionKeys.PrefixBytes];
        Span<byte> value = stackalloc byte[sizeof(ulong)];
        keys.ChangeLog(first, from + 1);
        keys.ChangeLog(end, floor + 1);
        keys.Prefix(key, KeySpace.ChangeLogFloor);
        BinaryPrimitives.WriteUInt64LittleEndian(value, floor);
        batch.Put(key, value);
        batch.DeleteRange(first, end);
    }
}
