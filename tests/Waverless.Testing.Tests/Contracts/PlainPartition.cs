using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Testing.Contracts;

/// <summary>The state of a partition of <see cref="PlainEngine"/>. A commit creates a new state.</summary>
internal sealed record PlainPartition(PartitionId Id)
{
    public const uint Incarnation = 1;
    private const int WatchedBytesMax = 4096;

    public ulong Number { get; private init; }
    public long TimeMs { get; private init; }

    /// <summary>The change log contains all commits after this revision.</summary>
    public ulong Floor { get; private init; }
    public ImmutableList<KvChange> Changes { get; private set; } = [];
    public ImmutableDictionary<(KeyArea Area, KvKey Key), KvEntry> Values { get; private set; } =
    [];
    public ImmutableDictionary<(KeyArea Area, KvKey Key, long Ms), ulong> Deadlines
    {
        get;
        private set;
    } = [];
    public ImmutableDictionary<
        (EventState State, string Function, EventPosition),
        StoredEvent
    > Events { get; private set; } = [];
    private ImmutableDictionary<CommandId, Revision> Commands { get; set; } = [];
    private ImmutableHashSet<(PartitionId, ulong, int)> Accepted { get; set; } = [];
    private Revision Revision => new(Incarnation, Id.Number, Number);

    public static bool IsIn(KvKey key, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        key.Span.SequenceCompareTo(from) >= 0 && (to.IsEmpty || key.Span.SequenceCompareTo(to) < 0);

    public PlainPartition At(long clockMs) =>
        this with
        {
            TimeMs = StorageRules.StoreTimeOf(TimeMs, clockMs),
        };

    public KvEntry? Find(KeyArea area, KvKey key) =>
        Values.TryGetValue((area, key), out var entry) && IsLive(entry) ? entry : null;

    public bool IsLive(KvEntry entry) => entry.DeadlineMs == 0 || entry.DeadlineMs > TimeMs;

    /// <summary>Returns the result and the next state, which is null if nothing changes.</summary>
    public (CommitResult, PlainPartition?) Apply(
        Commit commit,
        StorageContractLimits limits,
        List<int> skipped
    )
    {
        if (Commands.TryGetValue(commit.CommandId, out var first))
        {
            return (CommitResult.Committed(first), null);
        }

        var before = At(commit.StoreTimeMs);
        if ((Validate(commit, limits.Kv) ?? before.CheckConditions(commit)) is { } failure)
        {
            return (failure, null);
        }

        var floor = Number - Math.Min(Number, (ulong)limits.ChangeLogCommitsMax);
        var next = before with { Number = Number + 1, Floor = Math.Max(Floor, floor) };
        var ordinal = 0;
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (o.Tag is not (CommitTag.Event or CommitTag.Accept))
            {
                next.Change(before, o);
            }
            else if (!next.TryAddEvent(before, o, ordinal++))
            {
                skipped.Add(ordinal - 1);
            }
        }

        next.Changes = next.Changes.RemoveRange(
            0,
            Changes.TakeWhile(one => one.Revision.Number <= floor).Count()
        );
        if (commit.CommandId.IsPresent)
        {
            next.Commands = Commands.Add(commit.CommandId, next.Revision);
        }

        return CheckGrowth(commit, next) is { } full
            ? (full, null)
            : (CommitResult.Committed(next.Revision), next);
    }

    private static KvKey KeyOf(in CommitOperation o) => new(o.Key.ToArray());

    private static (EventState, string, EventPosition) EventOf(in CommitOperation o) =>
        (
            o.State,
            Encoding.UTF8.GetString(o.Function),
            StorageRules.PositionIn(o.State, o.Position)
        );

    private CommitResult? Validate(Commit commit, KvLimits limits)
    {
        var (count, isLarge) = (0, commit.EncodedBytes > limits.BatchBytesMax);
        var isMalformed = Id.Number is < 0 or >= PartitionId.CountMax;
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            var isMutation = o.Tag is >= CommitTag.Put and <= CommitTag.Expire;
            count += isMutation && o.Area == KeyArea.Data ? 1 : 0;
            isMalformed |= isMutation && o.Key.IsEmpty;
            isLarge |=
                o.Key.Length
                    > StorageRules.KeyBytesMax(limits, isMutation ? o.Area : KeyArea.System)
                || (isMutation && o.Value.Length > limits.ValueBytesMax)
                || o.Fingerprint.Length > EventOnce.FingerprintBytesMax;
        }

        return isMalformed
                ? CommitResult.Rejected(CommitRejection.Malformed, "Invalid key or partition.")
            : isLarge || count > limits.BatchOperationsMax
                ? CommitResult.Rejected(CommitRejection.TooLarge, $"The commit exceeds {limits}.")
            : null;
    }

    private CommitResult? CheckConditions(Commit commit)
    {
        var index = 0;
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            bool? holds = o.Tag switch
            {
                CommitTag.RequireRevision => Find(o.Area, KeyOf(o))?.Number == o.Number,
                CommitTag.RequireAbsent => Find(o.Area, KeyOf(o)) is null,
                CommitTag.RequirePresent => Find(o.Area, KeyOf(o)) is not null,
                CommitTag.RequireEvent => Events.ContainsKey(EventOf(o)),
                CommitTag.RequireRangeUnchanged => IsUnchanged(
                    o.Key.ToArray(),
                    o.Value.ToArray(),
                    o.Number
                ),
                _ => null,
            };
            if (holds == false)
            {
                return CommitResult.ConditionFailed(index);
            }

            index += holds is null ? 0 : 1;
        }

        return null;

        bool IsUnchanged(byte[] from, byte[] to, ulong since) =>
            since >= Floor
            && !Changes.Exists(one => one.Revision.Number > since && IsIn(one.Key, from, to));
    }

    private CommitResult? CheckGrowth(Commit commit, PlainPartition next)
    {
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (
                o.Tag == CommitTag.Quota
                && (Exceeds(Bytes, o.Number) || Exceeds(Keys, o.Position.Revision))
            )
            {
                return CommitResult.Rejected(
                    CommitRejection.QuotaExceeded,
                    "The quota is used up."
                );
            }

            if (
                o.Tag == CommitTag.DeferredMax
                && (Exceeds(Timers, o.Number) || Exceeds(Messages, o.Position.Revision))
            )
            {
                return CommitResult.Rejected(
                    o.Position.Priority == 1
                        ? CommitRejection.StorageFull
                        : CommitRejection.Overloaded,
                    "Too many timers or delayed messages."
                );
            }
        }

        return null;

        bool Exceeds(Func<PlainPartition, long> count, ulong max) =>
            (ulong)count(next) > max && count(next) > count(this);
        static long Bytes(PlainPartition p) =>
            p
                .Values.Where(one => StorageRules.CountsTowardQuota(one.Key.Area, one.Key.Key.Span))
                .Sum(one => (long)one.Value.Key.Span.Length + one.Value.Value.Length);
        static long Keys(PlainPartition p) => p.Values.Keys.Count(one => one.Area == KeyArea.Data);
        static long Timers(PlainPartition p) =>
            p.Values.Keys.Count(one => StorageRules.IsTimer(one.Area, one.Key.Span));
        static long Messages(PlainPartition p) =>
            p.Events.Keys.Count(one => one.State == EventState.Delayed);
    }

    private void Change(PlainPartition before, in CommitOperation o)
    {
        var key = KeyOf(o);
        switch (o.Tag)
        {
            case CommitTag.Put or CommitTag.PutUntil:
                Put(o.Area, key, o.Value.ToArray(), o.DeadlineMs);
                break;
            case CommitTag.PutFor:
                Put(o.Area, key, o.Value.ToArray(), After(o.DeadlineMs));
                break;
            case CommitTag.Delete:
            case CommitTag.DeleteIfRevision when before.Find(o.Area, key)?.Number == o.Number:
                Delete(o.Area, key, KvChangeKind.Delete);
                break;
            case CommitTag.Expire:
                var old = before.Values.GetValueOrDefault((o.Area, key));
                if (o.Number == 0 || old.Number == o.Number || old.DeadlineMs != o.DeadlineMs)
                {
                    Deadlines = Deadlines.Remove((o.Area, key, o.DeadlineMs));
                }

                if (old.Number == o.Number && !IsLive(old))
                {
                    Delete(o.Area, key, KvChangeKind.Expire);
                }

                break;
            case CommitTag.Complete or CommitTag.Sent:
                Events = Events.Remove(EventOf(o));
                break;
            case CommitTag.Reschedule or CommitTag.Bury:
                Events = Events.Remove(EventOf(o));
                Store(
                    o.Tag == CommitTag.Bury ? EventState.Dead : EventState.Due,
                    Encoding.UTF8.GetString(o.Function),
                    new(o.Position with { DueMs = o.NewDueMs }, o.Value.ToArray())
                );
                break;
            case CommitTag.Forget:
                Forget(key, o.Number, o.Position.Revision);
                break;
        }
    }

    private void Forget(KvKey key, ulong after, ulong until) =>
        Changes = [
            .. from one in Changes
            let isCovered = one.Revision.Number > after && one.Revision.Number <= until
            where !(isCovered && StorageRules.IsIndexEntry(one.Key.Span, key.Span))
            select isCovered && one.Key == key ? one with { Value = null } : one,
        ];

    private bool TryAddEvent(PlainPartition before, in CommitOperation o, int ordinal)
    {
        var (key, function) = (KeyOf(o), Encoding.UTF8.GetString(o.Function));
        var peer = o.PeerApp.IsEmpty
            ? Id
            : new(Encoding.UTF8.GetString(o.PeerApp), o.PeerPartition);
        var isLocal = o.Tag == CommitTag.Accept || peer == Id;
        if (o.Tag == CommitTag.Accept)
        {
            var source = (peer, o.Position.Revision, o.Position.Ordinal);
            if (Accepted.Contains(source))
            {
                return false;
            }

            Accepted = Accepted.Add(source);
        }

        var isStored = before.Values.TryGetValue((KeyArea.Data, key), out var old);
        var holds = o.When switch
        {
            EventCondition.KeyWasAbsent => !isStored || !IsLive(old),
            EventCondition.KeyWasPresent => isStored && IsLive(old),
            EventCondition.KeyHadRevision => isStored && IsLive(old) && old.Number == o.Number,
            EventCondition.KeyExpired => !IsLive(old) && old.Number == o.Number,
            EventCondition.RecordWasAbsent => !isLocal || Find(KeyArea.System, key) is null,
            _ => true,
        };
        if (!holds)
        {
            return false;
        }

        var isOnce = o.When == EventCondition.RecordWasAbsent;
        var stored = new StoredEvent(
            o.Position with
            {
                Revision = Number,
                Ordinal = ordinal,
            },
            StorageRules.RecordOf(o, isStored ? old.Value.ToArray() : null)
        );
        if (!isLocal)
        {
            var target = new OutboxTarget(
                peer,
                function,
                o.State,
                o.Position.DueMs,
                o.Position.Priority
            )
            {
                Once = isOnce ? new(key.Utf8, o.DeadlineMs, o.Fingerprint.ToArray()) : null,
            };
            Store(EventState.Outbox, "", stored with { Target = target });
            return true;
        }

        if (isOnce)
        {
            var identity = new byte[sizeof(ulong) + sizeof(int)];
            BinaryPrimitives.WriteUInt64LittleEndian(identity, Number);
            BinaryPrimitives.WriteInt32LittleEndian(identity.AsSpan(sizeof(ulong)), ordinal);
            Put(KeyArea.System, key, [.. o.Fingerprint, .. identity], After(o.DeadlineMs));
        }

        Store(o.State, function, stored);
        return true;
    }

    private long After(long lifetimeMs) => TimeMs + Math.Min(lifetimeMs, long.MaxValue - TimeMs);

    private void Store(EventState state, string function, StoredEvent stored)
    {
        var position = StorageRules.PositionIn(state, stored.Position);
        Events = Events.SetItem((state, function, position), stored with { Position = position });
    }

    private void Put(KeyArea area, KvKey key, byte[] value, long deadlineMs)
    {
        Values = Values.SetItem((area, key), new(key, value, Number, deadlineMs));
        if (deadlineMs != 0)
        {
            Deadlines = Deadlines.SetItem((area, key, deadlineMs), Number);
        }

        if (area == KeyArea.Data)
        {
            var change = new KvChange(Revision, KvChangeKind.Set, key, null);
            Changes = Changes.Add(
                value.Length > WatchedBytesMax ? change : change with { Value = value }
            );
        }
    }

    private void Delete(KeyArea area, KvKey key, KvChangeKind kind)
    {
        Values = Values.Remove((area, key));
        if (area == KeyArea.Data)
        {
            Changes = Changes.Add(new(Revision, kind, key, null));
        }
    }
}
