using System.Buffers.Binary;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Relocation;

/// <summary>Applies the <see cref="PartitionFence"/> of a partition to its commits.</summary>
internal sealed class FenceKeeper(PartitionKeys keys, OldValues old, RecordBatch batch, string app)
{
    private volatile PartitionFence? _current;
    private bool _isClosed;

    /// <summary>The fence after the last applied commit. Null if there is none. Thread-safe.</summary>
    public PartitionFence? Current => _current;

    /// <summary>The <see cref="AppGeneration"/> after the last applied commit. Thread-safe.</summary>
    public long Generation
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    public void Load(IKeyspaceView keyspace)
    {
        _current = HiddenRecords.FenceIn(keyspace, keys);
        _isClosed = HiddenRecords.IsClosedIn(keyspace, keys);
        Generation = _current is null
            ? AppGeneration.None
            : HiddenRecords.GenerationIn(keyspace, keys);
    }

    /// <summary>Returns a rejection, or null if the fence allows the commit.</summary>
    public ApplyDecision? Decide(Commit commit) =>
        AppGeneration.IsOutdated(commit.Generation, Generation)
            ? ApplyDecision.Reject(CommitRejection.Unavailable, KvRejection.Removed(app))
        : _isClosed && WritesData(commit)
            ? ApplyDecision.Reject(CommitRejection.Unavailable, Lockouts.Overtaken)
        : _current is { } fence
        && (
            fence.Rejects(commit.Epoch)
            || commit.Ownership is { HasEnded: true }
            || ((fence.IsMoving || commit.IsRelocation) && !Allows(fence, commit))
        )
            ? ApplyDecision.FromResult(PartitionFence.Rejection(app))
        : null;

    /// <summary>Applies the effects that the fence has on a commit. Returns its revision number.</summary>
    public ulong Apply(PartitionState state, Commit commit)
    {
        var revision = state.LastRevision + 1;
        if (commit.IsRelocation)
        {
            return Relocate(state, commit, revision);
        }

        if (_current is { Phase: FencePhase.Copying })
        {
            MarkChanges(commit, revision);
        }

        return revision;
    }

    private bool Allows(PartitionFence fence, Commit commit)
    {
        if (commit.IsRelocation && SetsFence(commit))
        {
            return true;
        }

        // An outbox delivers a large payload before its event. The blob of a payload never moves.
        var isPayload = fence.Phase == FencePhase.Frozen && PayloadKeys.HasWrite(commit);
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            if (isPayload && PayloadKeys.IsPart(o))
            {
                continue;
            }

            if (commit.IsRelocation ? IsLateCopy(fence, o) : !Allows(fence, o))
            {
                return false;
            }
        }

        return true;
    }

    private static bool SetsFence(Commit commit)
    {
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (
                o is { Tag: CommitTag.Put, Area: KeyArea.System }
                && o.Key.SequenceEqual(PartitionFence.Key)
            )
            {
                return true;
            }
        }

        return false;
    }

    private static bool WritesData(Commit commit)
    {
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (o.ChangesData && o.Tag != CommitTag.Expire)
            {
                return !commit.IsOfLockout && !commit.IsRelocation;
            }
        }

        return false;
    }

    private static bool IsLateCopy(PartitionFence fence, in CommitOperation o) =>
        fence.Phase is not (FencePhase.Copying or FencePhase.Frozen)
        && o is { Tag: CommitTag.Put, Area: KeyArea.System }
        && o.Key.StartsWith(RelocationMarks.Prefix);

    private static bool PrecedesMessage(ReadOnlySpan<byte> key) =>
        key.StartsWith(JobRecords.Prefix) || ObjectKeys.Contains(key);

    private bool Allows(PartitionFence fence, in CommitOperation o)
    {
        var isMovable =
            o.Tag.HasArea()
            && o.Tag != CommitTag.RequireRangeUnchanged
            && RelocationMarks.CanMove(o.Area, o.Key);
        return fence.Phase switch
        {
            FencePhase.Closed => false,

            // Outboxes still deliver. Before a message, they write the status of its job, and the records
            // of its payload's objects.
            FencePhase.Frozen => o.Tag != CommitTag.Event
                && (!o.Tag.HasArea() || (!isMovable && PrecedesMessage(o.Key))),
            _ => !isMovable
                || !old.TryGet(
                    KeyArea.System,
                    RelocationMarks.KeyOf(fence.Hidden, o.Area, o.Key),
                    out _
                ),
        };
    }

    private void MarkChanges(Commit commit, ulong revision)
    {
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            if (o.Tag.IsMutation() && RelocationMarks.CanMove(o.Area, o.Key))
            {
                var mark = RelocationMarks.KeyOf(RelocationMark.Changed, o.Area, o.Key);
                var key = batch.Put(
                    PartitionKeys.PrefixBytes + mark.Length,
                    StoredValue.HeaderBytes(0),
                    out var value
                );
                keys.Value(key, KeyArea.System, mark);
                StoredValue.WriteHeader(value, revision, deadlineMs: 0);
            }
        }
    }

    private ulong Relocate(PartitionState state, Commit commit, ulong revision)
    {
        var (before, highest) = (_current, revision);
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            if (o.Tag == CommitTag.Relocate)
            {
                highest = Math.Max(highest, o.Number);
            }
            else if (
                o is { Tag: CommitTag.Put, Area: KeyArea.System }
                && o.Key.SequenceEqual(PartitionFence.Key)
            )
            {
                _current = PartitionFence.Decode(o.Value);
            }
            else if (
                o is { Tag: CommitTag.Put, Area: KeyArea.System }
                && o.Key.SequenceEqual(AppGeneration.Key)
            )
            {
                Generation = AppGeneration.Decode(o.Value);
            }
            else if (
                o.Area == KeyArea.System
                && o.Tag.IsMutation()
                && o.Key.SequenceEqual(DataScope.AppFenceKey)
            )
            {
                _isClosed = DataScope.ReadFence(o.Value).IsClosed;
            }
        }

        var isSwitch = _current != before && _current is { Phase: FencePhase.Cleaning };
        if (!isSwitch && !(commit.IsRevisionSkip && highest > revision))
        {
            return revision;
        }

        // The revisions continue above the revisions of all copies. The change log starts again, because it
        // describes other keys. The gap in the numbers ends the watches.
        Span<byte> from = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        Span<byte> to = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        keys.ChangeLog(from, 0);
        keys.ChangeLog(to, revision);
        batch.DeleteRange(from, to);
        keys.Prefix(
            batch.Put(PartitionKeys.PrefixBytes, sizeof(ulong), out var floor),
            KeySpace.ChangeLogFloor
        );
        BinaryPrimitives.WriteUInt64LittleEndian(floor, state.ChangeLogFloor = highest);
        return highest + 1;
    }
}
