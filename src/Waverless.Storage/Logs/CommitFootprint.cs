using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Logs;

/// <summary>The keys, ranges, events and capacity that a commit requires or changes.</summary>
/// <remarks>Keys and events are compared by hash. A collision only makes a commit wait.</remarks>
internal sealed class CommitFootprint
{
    private HashSet<int>? _required;
    private HashSet<int>? _changed;
    private List<(byte[] From, byte[] To)>? _ranges;
    private List<KvKey>? _changedKeys;
    private SortedKeys? _sortedKeys;
    private Usage? _quota;
    private List<(string Tenant, Usage Max)>? _tenantQuotas;
    private DeferredCounts? _deferredMax;

    public CommitFootprint(Commit commit)
    {
        CanStage = !commit.CommandId.IsPresent;

        // A skip empties the change log, which decides the conditions on ranges.
        SetsFence = commit.IsRevisionSkip;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            Add(operation);
        }
    }

    /// <summary>False if the commit has an operation that a reservation does not protect.</summary>
    public bool CanStage { get; private set; }

    /// <summary>
    /// Newest revision on which the operations depend. <see cref="ulong.MaxValue"/> if it is not known.
    /// </summary>
    public ulong DependsOn { get; private set; }

    /// <summary>Whether the commit replaces the fence, which has allowed all reserved commits.</summary>
    public bool SetsFence { get; private set; }

    /// <summary>Upper bound of the capacity that the commit takes.</summary>
    public Growth Growth { get; private set; }

    /// <summary>Returns whether another commit can make a condition of this commit true or false.</summary>
    public bool IsDecidedBy(CommitFootprint other) =>
        Intersect(_required, other._changed)
        || (_ranges is not null && _ranges.Exists(other.Changes));

    /// <summary>Returns whether the order of the two commits matters for a key or an event.</summary>
    public bool Overlaps(CommitFootprint other) =>
        Intersect(_changed, other._changed) || IsDecidedBy(other) || other.IsDecidedBy(this);

    /// <summary>Returns whether reserved capacity can decide if this commit exceeds a limit.</summary>
    public bool IsNearLimit(PartitionState state, Growth reserved)
    {
        static bool IsNear(long? used, long reserved, long own, long? max) =>
            max is not null
            && reserved > 0
            && own > 0
            && (used is null || used + reserved + own > max);

        bool IsNearQuota(Usage? used, Usage? max) =>
            IsNear(used?.Keys, reserved.Keys, Growth.Keys, max?.Keys)
            || IsNear(used?.Bytes, reserved.Bytes, Growth.Bytes, max?.Bytes);

        for (var i = 0; i < _tenantQuotas?.Count; i++)
        {
            if (IsNearQuota(state.Tenants?.Of(_tenantQuotas[i].Tenant), _tenantQuotas[i].Max))
            {
                return true;
            }
        }

        return IsNearQuota(state.Usage, _quota)
            || IsNear(state.Deferred.Timers, reserved.Timers, Growth.Timers, _deferredMax?.Timers)
            || IsNear(
                state.Deferred.Messages,
                reserved.Messages,
                Growth.Messages,
                _deferredMax?.Messages
            );
    }

    private static bool Intersect(HashSet<int>? a, HashSet<int>? b)
    {
        if (a is null || b is null)
        {
            return false;
        }

        var (small, large) = a.Count < b.Count ? (a, b) : (b, a);
        foreach (var hash in small)
        {
            if (large.Contains(hash))
            {
                return true;
            }
        }

        return false;
    }

    private static void AddHash(ref HashSet<int>? to, int scope, ReadOnlySpan<byte> name)
    {
        var hash = new HashCode();
        hash.Add(scope);
        hash.AddBytes(name);
        (to ??= []).Add(hash.ToHashCode());
    }

    private bool Changes((byte[] From, byte[] To) range) =>
        (_sortedKeys ??= new(_changedKeys ?? [])).HasAnyIn(range.From, range.To);

    private void Add(in CommitOperation o)
    {
        switch (o.Tag)
        {
            case CommitTag.Writer:
                return;
            case CommitTag.Quota:
                _quota = CommitCheck.QuotaOf(o);
                return;
            case CommitTag.TenantQuota:
                (_tenantQuotas ??= []).Add(
                    (Encoding.UTF8.GetString(o.Key), CommitCheck.QuotaOf(o))
                );
                return;
            case CommitTag.RequireOpen:
                AddHash(ref _required, (int)KeyArea.System, o.Key);
                return;
            case CommitTag.DeferredMax:
                var allowed = CommitCheck.QuotaOf(o);
                _deferredMax = new DeferredCounts(allowed.Bytes, allowed.Keys);
                return;
            case CommitTag.RequireEvent:
                AddStoredEvent(ref _required, o);
                return;
            case CommitTag.Complete or CommitTag.Reschedule or CommitTag.Bury or CommitTag.Sent:
                AddStoredEvent(ref _changed, o);
                return;
            case CommitTag.RequireRevision or CommitTag.RequireAbsent or CommitTag.RequirePresent:
                AddHash(ref _required, (int)o.Area, o.Key);
                break;
            case CommitTag.RequireRangeUnchanged:
                (_ranges ??= []).Add((o.Key.ToArray(), o.Value.ToArray()));
                break;
            case >= CommitTag.Put and <= CommitTag.Expire:
                AddMutation(o);
                break;
            case CommitTag.Event or CommitTag.Accept:
                Growth += new Growth(0, 0, 0, o.State == EventState.Delayed ? 1 : 0);
                if (o.When == EventCondition.RecordWasAbsent)
                {
                    AddHash(ref _changed, (int)KeyArea.System, o.Key);
                }

                break;
            case CommitTag.Cursor:
                break;
            default:
                CanStage = false;
                break;
        }

        DependsOn = ulong.MaxValue;
    }

    private void AddStoredEvent(ref HashSet<int>? to, in CommitOperation o)
    {
        AddHash(ref to, HashCode.Combine(o.Position.Revision, o.Position.Ordinal), o.Function);

        // In other states, a later commit than the event's own can have written the record.
        DependsOn = Math.Max(
            DependsOn,
            o.State == EventState.Ready ? o.Position.Revision : ulong.MaxValue
        );
    }

    private void AddMutation(in CommitOperation o)
    {
        AddHash(ref _changed, (int)o.Area, o.Key);
        SetsFence |=
            o.Area == KeyArea.System
            && (
                o.Key.SequenceEqual(PartitionFence.Key)
                || o.Key.SequenceEqual(DataScope.AppFenceKey)
            );
        if (o.Area == KeyArea.Data)
        {
            (_changedKeys ??= []).Add(new KvKey(o.Key.ToArray()));
        }

        if (o.Tag.IsPut())
        {
            var timers = DeferredRecord.OfValue(o.Area, o.Key).Timers;
            Growth += new Growth(1, o.Key.Length + o.Value.Length, timers, 0);
        }
    }
}

/// <summary>Added keys, bytes, timers and delayed messages.</summary>
internal readonly record struct Growth(long Keys, long Bytes, long Timers, long Messages)
{
    public static Growth operator +(Growth a, Growth b) =>
        new(a.Keys + b.Keys, a.Bytes + b.Bytes, a.Timers + b.Timers, a.Messages + b.Messages);
}
