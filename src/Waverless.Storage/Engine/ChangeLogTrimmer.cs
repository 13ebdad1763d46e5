using System.Buffers.Binary;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Engine;

/// <summary>
/// Limits the length of a partition's change log by deleting old records in large batches, outside
/// the commit path.
/// </summary>
/// <remarks>
/// The trimmer first raises the log's floor (the newest removed revision) and then deletes the
/// records. Readers therefore never mistake a gap for the start of the log.
/// </remarks>
internal sealed class ChangeLogTrimmer(EngineContext context, PartitionKeys keys)
{
    private const int StepsPerLog = 8;

    private readonly int _kept = context.Limits.ChangeLogCommitsMax;
    private readonly int _step = Math.Max(1, context.Limits.ChangeLogCommitsMax / StepsPerLog);
    private int _running;
    private ulong? _trimmedTo;

    /// <summary>
    /// Trims the change log if it exceeds its limit by at least an eighth. Called by the partition's
    /// sequencer.
    /// </summary>
    public void TrimIfDue(PartitionState state, PartitionProgress progress)
    {
        if (
            state.LastRevision - state.ChangeLogFloor < (ulong)(_kept + _step)
            || Interlocked.CompareExchange(ref _running, 1, 0) != 0
        )
        {
            return;
        }

        StartTrim(state, progress);
    }

    /// <summary>
    /// Trims the change log by adding deletions to <paramref name="batch"/>. Does nothing until the
    /// log exceeds its limit by an eighth. Returns the log's floor (the newest removed revision),
    /// which applies once the batch is written.
    /// </summary>
    /// <remarks>
    /// Partitions with a shared log use this method, because the shared log must also record the
    /// deletions.
    /// </remarks>
    public ulong TrimInto(RecordBatch batch, PartitionState state)
    {
        if (state.LastRevision - state.ChangeLogFloor >= (ulong)(_kept + _step))
        {
            var floor = state.LastRevision - (ulong)_kept;
            Add(batch, state.ChangeLogFloor, floor);
            state.ChangeLogFloor = floor;
        }

        return state.ChangeLogFloor;
    }

    // A separate method, so that commits that trim nothing do not allocate a closure.
    private void StartTrim(PartitionState state, PartitionProgress progress)
    {
        var from = _trimmedTo ?? state.ChangeLogFloor;
        var floor = state.LastRevision - (ulong)_kept;
        state.ChangeLogFloor = floor;
        progress.Floor = floor;
        context.Work.Start(() => Trim(from, floor));
    }

    private void Trim(ulong from, ulong floor)
    {
        try
        {
            var batch = new RecordBatch();
            Add(batch, from, floor);

            // If the write fails, the next trim deletes these records too.
            _trimmedTo = context.Keyspace.Write(batch, sync: false).IsWritten ? floor : from;
        }
        finally
        {
            Volatile.Write(ref _running, 0);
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
