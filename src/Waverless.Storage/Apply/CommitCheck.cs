using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Checks the limits, format and conditions of a commit before its first record is written.
/// </summary>
internal sealed class CommitCheck(
    IKeyspace keyspace,
    PartitionKeys keys,
    KvLimits limits,
    OldValues old,
    MessageKeys messageKeys
)
{
    /// <summary>
    /// Maximum number of commits that a range condition checks. If more commits were made since the
    /// range was read, the condition fails and the caller must read the range again.
    /// </summary>
    public const int RangeLookbackMax = 10_000;

    // The first ranges of a commit each read the change log, which allocates nothing.
    private const int UnsortedRanges = 8;

    /// <summary>
    /// Storage quota that the last checked commit specifies. Null if it specifies none.
    /// </summary>
    public Usage? Quota { get; private set; }

    /// <summary>Whether the last checked commit must keep to the quotas of tenants.</summary>
    public bool HasTenantQuota { get; private set; }

    /// <summary>Whether the last checked commit must keep to a quota for system records.</summary>
    public bool HasRecordQuota { get; private set; }

    /// <summary>Bytes of the last commit's quota, also if the quota was waived.</summary>
    public long QuotaBytes
    {
        get => Quota is null ? long.MaxValue : field;
        private set;
    }

    /// <summary>
    /// Maximum numbers of timers and delayed messages, as specified by the last checked commit. Null
    /// if that commit specifies no limits.
    /// </summary>
    public DeferredCounts? DeferredMax { get; private set; }

    /// <summary>
    /// Whether the limits in <see cref="DeferredMax"/> include the capacity reserved for triggered
    /// functions. If true, a commit that exceeds the limits is rejected as <c>StorageFull</c> instead
    /// of <c>Overloaded</c>.
    /// </summary>
    public bool IsReserve { get; private set; }

    /// <summary>
    /// Whether the last checked commit writes or deletes timers or idempotency keys.
    /// </summary>
    public bool TouchesCounted { get; private set; }

    /// <summary>
    /// Checks a commit. Returns null if the commit is valid and its conditions hold.
    /// </summary>
    public ApplyDecision? Decide(PartitionState state, Commit commit, bool groupIsEmpty)
    {
        if (commit.EncodedBytes > limits.BatchBytesMax)
        {
            return TooLarge($"{commit.EncodedBytes} bytes", $"{limits.BatchBytesMax} bytes");
        }

        // Events, completions and system records are not counted: the platform adds them as a
        // consequence of the counted operations.
        var operations = commit.ConditionCount + commit.MutationCount - commit.SystemCount;
        if (operations > limits.BatchOperationsMax && !commit.IsRelocation)
        {
            return TooLarge($"{operations} operations", $"{limits.BatchOperationsMax} operations");
        }

        var condition = 0;
        var ranges = default(RangeChecks);
        Quota = null;
        DeferredMax = null;
        TouchesCounted = false;
        HasTenantQuota = false;
        HasRecordQuota = false;
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            // A record that moves may have been stored under higher limits.
            if (Validate(o) is { } rejection && !commit.IsRelocation)
            {
                return rejection;
            }

            var looksAtWritten =
                o.Tag
                is CommitTag.RequireRangeUnchanged
                    or CommitTag.RequireEvent
                    or CommitTag.Forget
                    or CommitTag.ForgetTenant;
            if (looksAtWritten && !groupIsEmpty)
            {
                return new ApplyDecision(ApplyOutcome.WriteGroupFirst, default);
            }

            if (o.Tag == CommitTag.RequireOpen && IsOvertaken(o))
            {
                return ApplyDecision.Reject(CommitRejection.Unavailable, Lockouts.Overtaken);
            }

            if (!o.Tag.IsCondition())
            {
                Capture(o);
                continue;
            }

            if (!IsSatisfied(state, o, ref ranges))
            {
                return ApplyDecision.FromResult(CommitResult.ConditionFailed(condition));
            }

            condition++;
        }

        return reader.Error is { } error
            ? ApplyDecision.Reject(CommitRejection.Malformed, error)
            : null;
    }

    /// <summary>Replaces <see cref="Decide"/> for a commit that is durable and must not fail.</summary>
    public void Waive(Commit commit)
    {
        Quota = null;
        TouchesCounted = false;
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            Capture(o);
        }

        Quota = Quota is null ? null : new Usage(long.MaxValue, long.MaxValue);
        DeferredMax = null;
        HasTenantQuota = false;
        HasRecordQuota = false;
    }

    /// <summary>Stores the quota or limits that an operation specifies, for later checks.</summary>
    private void Capture(in CommitOperation o)
    {
        HasTenantQuota |= o.Tag == CommitTag.TenantQuota;
        HasRecordQuota |= o.Tag == CommitTag.RecordQuota;
        if (o.Tag == CommitTag.Quota)
        {
            Quota = QuotaOf(o);
            QuotaBytes = Quota.Value.Bytes;
        }
        else if (o.Tag == CommitTag.DeferredMax)
        {
            var allowed = QuotaOf(o);
            DeferredMax = new DeferredCounts(allowed.Bytes, allowed.Keys);
            IsReserve = o.Position.Priority == 1;
        }
        else if (o.Area == KeyArea.System && o.Tag.IsMutation())
        {
            TouchesCounted |= DeferredRecord.OfValue(o.Area, o.Key) != default;
        }
    }

    /// <summary>Returns the two limits of a <c>Quota</c> or <c>DeferredMax</c> operation.</summary>
    public static Usage QuotaOf(in CommitOperation o) =>
        new(
            (long)Math.Min(o.Position.Revision, long.MaxValue),
            (long)Math.Min(o.Number, long.MaxValue)
        );

    private static ApplyDecision TooLarge(string what, string max) =>
        ApplyDecision.Reject(CommitRejection.TooLarge, $"commit: {what}, expected at most {max}");

    private ApplyDecision? Validate(in CommitOperation o) =>
        o.Tag switch
        {
            >= CommitTag.Put and <= CommitTag.Expire => ValidateMutation(o),
            CommitTag.Event or CommitTag.Accept => ValidateEvent(o),
            >= CommitTag.Complete or CommitTag.RequireEvent => ValidateFunction(o),
            _ => null,
        };

    private ApplyDecision? ValidateMutation(in CommitOperation o)
    {
        if (o.Key.IsEmpty)
        {
            return ApplyDecision.Reject(
                CommitRejection.Malformed,
                "commit: a key is empty, expected at least 1 byte"
            );
        }

        var keyBytesMax = StorageRules.KeyBytesMax(limits, o.Area);
        if (o.Key.Length > keyBytesMax)
        {
            return TooLarge($"a key of {o.Key.Length} bytes", $"{keyBytesMax} bytes");
        }

        // A system record can contain the response of a function.
        return o.Tag.IsPut() && o.Area == KeyArea.Data && o.Value.Length > limits.ValueBytesMax
            ? TooLarge($"a value of {o.Value.Length} bytes", $"{limits.ValueBytesMax} bytes")
            : null;
    }

    private ApplyDecision? ValidateEvent(in CommitOperation o)
    {
        if (o.PeerApp.Length > AcceptedEvents.AppBytesMax)
        {
            return TooLarge(
                $"an app name of {o.PeerApp.Length} bytes",
                $"{AcceptedEvents.AppBytesMax}"
            );
        }

        var keyBytesMax = limits.KeyBytesMax + KvLimits.SystemKeyBytesExtra;
        if (o.When == EventCondition.RecordWasAbsent && o.Key.Length > keyBytesMax)
        {
            return TooLarge($"a key of {o.Key.Length} bytes", $"{keyBytesMax} bytes");
        }

        return o.Fingerprint.Length > EventOnce.FingerprintBytesMax
            ? TooLarge(
                $"a fingerprint of {o.Fingerprint.Length} bytes",
                $"{EventOnce.FingerprintBytesMax} bytes"
            )
            : ValidateFunction(o);
    }

    private static ApplyDecision? ValidateFunction(in CommitOperation o) =>
        o.Function.Length > PartitionKeys.FunctionBytesMax
            ? TooLarge(
                $"a function name of {o.Function.Length} bytes",
                $"{PartitionKeys.FunctionBytesMax} bytes"
            )
            : null;

    private bool IsSatisfied(PartitionState state, in CommitOperation o, ref RangeChecks ranges) =>
        o.Tag switch
        {
            CommitTag.RequireRevision => old.TryGetRevision(o.Area, o.Key, out var found)
                && found == o.Number,
            CommitTag.RequireAbsent => !messageKeys.IsPresent(o.Area, o.Key, old),
            CommitTag.RequirePresent => old.TryGetRevision(o.Area, o.Key, out _),
            CommitTag.RequireEvent => EventExists(o.State, o.Function, o.Position),
            _ => RangeUnchanged(state, o.Key, o.Value, o.Number, ref ranges),
        };

    /// <summary>Decides the condition that an event has for its key.</summary>
    public bool AllowsEvent(in CommitOperation o)
    {
        var stored = old.TryGet(KeyArea.Data, o.Key, out var found);
        var expired = stored && found.HasExpired(old.StoreTimeMs);
        var present = stored && !expired;
        return o.When switch
        {
            EventCondition.KeyWasAbsent => !present,
            EventCondition.KeyWasPresent => present,
            EventCondition.KeyHadRevision => present && found.Revision == o.Number,
            _ => expired && found.Revision == o.Number,
        };
    }

    private bool IsOvertaken(in CommitOperation o) =>
        old.TryGetRevision(KeyArea.System, o.Key, out _)
        && DataScope.ReadFence(old.Read(KeyArea.System, o.Key, byte.MaxValue)).Version
            > (long)o.Number;

    private bool EventExists(EventState state, ReadOnlySpan<byte> function, EventPosition position)
    {
        Span<byte> key = stackalloc byte[PartitionKeys.EventBytes(function)];
        keys.Event(key, state, function, position);
        return keyspace.GetHead(key, []) >= 0;
    }

    private bool RangeUnchanged(
        PartitionState state,
        ReadOnlySpan<byte> from,
        ReadOnlySpan<byte> to,
        ulong since,
        ref RangeChecks ranges
    )
    {
        if (since >= state.LastRevision)
        {
            return true;
        }

        if (since < state.ChangeLogFloor || state.LastRevision - since > RangeLookbackMax)
        {
            return false;
        }

        if (++ranges.Count > UnsortedRanges)
        {
            if (ranges.Changed is null || ranges.Since != since)
            {
                ranges.Changed = ReadChangedKeys(since);
                ranges.Since = since;
            }

            return !ranges.Changed.HasAnyIn(from.ToArray(), to);
        }

        using var log = KeyspaceScan.OpenChangeLog(keyspace, keys, since);
        while (log.MoveNext())
        {
            var changes = new ChangeRecordReader(log.Value);
            while (changes.MoveNext())
            {
                if (
                    changes.Key.SequenceCompareTo(from) >= 0
                    && (to.IsEmpty || changes.Key.SequenceCompareTo(to) < 0)
                )
                {
                    return false;
                }
            }
        }

        return true;
    }

    private SortedKeys ReadChangedKeys(ulong since)
    {
        var changed = new HashSet<KvKey>();
        using var log = KeyspaceScan.OpenChangeLog(keyspace, keys, since);
        while (log.MoveNext())
        {
            for (var changes = new ChangeRecordReader(log.Value); changes.MoveNext(); )
            {
                changed.Add(new KvKey(changes.Key.ToArray()));
            }
        }

        return new(changed);
    }

    /// <summary>Returns the result of a command that was applied before. Null if it is new.</summary>
    public static CommitResult? FindDuplicate(
        PartitionState state,
        PartitionIdentity identity,
        CommandId id
    ) =>
        state.Commands.Find(id) switch
        {
            0 => null,
            null => new CommitResult(
                CommitStatus.Unknown,
                default,
                Reason: $"commit: command {id.Sequence} of client {id.Client:x} is older than the "
                    + $"{CommandWindow.SlotsPerClient} newest commands, so its result is unknown"
            ),
            { } revision => CommitResult.Committed(identity.At(revision)),
        };

    /// <summary>Returns whether a commit only removes past values of a key.</summary>
    public static bool IsErasure(Commit commit)
    {
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Tag is not (CommitTag.Forget or CommitTag.Quota or CommitTag.DeferredMax))
            {
                return false;
            }
        }

        return commit.CompletionCount > 0;
    }

    private record struct RangeChecks(int Count, ulong Since, SortedKeys? Changed);
}
