using Waverless.Apps;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Tracks the exact storage usage of a partition's keys and blobs. Rejects commits that would exceed
/// the quota. Not thread-safe.
/// </summary>
/// <remarks>
/// Tracking costs one header read for each replaced or deleted value. It starts with the first commit
/// that has a quota.
/// </remarks>
internal sealed class UsageMeter(IKeyspace keyspace, PartitionKeys keys, OldValues old)
{
    private const int StackKeyBytesMax = 1200;

    /// <summary>
    /// Length in bytes of each changed key's value after the commit. -1 if the key is deleted.
    /// </summary>
    private readonly Dictionary<byte[], int> _lengthsAfter = new(SpanKeyComparer.Instance);

    private Usage _change;
    private TenantMeter? _tenants;
    private RecordMeter? _records;

    /// <summary>
    /// Measures how a commit changes the storage usage, and checks the result against the quota.
    /// Returns null if the commit is allowed.
    /// </summary>
    public ApplyDecision? Decide(
        PartitionState state,
        Commit commit,
        CommitCheck check,
        bool groupIsEmpty
    )
    {
        if (check.HasTenantQuota && CountTenants(state, commit, groupIsEmpty) is { } decision)
        {
            return decision;
        }

        if (check.HasRecordQuota && CountRecords(state, commit, groupIsEmpty) is { } uncounted)
        {
            return uncounted;
        }

        _change = default;
        _records = state.Records;
        _records?.Begin();
        _tenants = state.Tenants;
        _tenants?.Begin(commit);
        var quota = check.Quota;
        if (
            commit.MutationCount == 0
            || (quota is null && state.Usage is null && _tenants is null && _records is null)
        )
        {
            return null;
        }

        if (quota is not null && state.Usage is null)
        {
            if (!groupIsEmpty)
            {
                return new ApplyDecision(ApplyOutcome.WriteGroupFirst, default);
            }

            state.Usage = Usage.Count(keyspace, keys);
        }

        Measure(commit);
        if (check.HasRecordQuota && _records!.Check(commit) is { } excess)
        {
            return excess;
        }

        if (quota is { } allowed)
        {
            return CheckQuota(state.Usage!.Value, allowed);
        }

        return check.HasTenantQuota ? _tenants!.Check(commit) : null;
    }

    /// <summary>Updates the partition's stored usage (keys and bytes) for an accepted commit.</summary>
    public void Apply(PartitionState state, RecordBatch batch)
    {
        _tenants?.Apply();
        _records?.Apply();
        if (state.Usage is not { } usage || _change == default)
        {
            return;
        }

        usage += _change;
        state.Usage = usage;
        usage.Write(batch, keys);
    }

    /// <summary>
    /// Checks the key count and the total size against the quota. Returns a rejection, or null if the
    /// commit is allowed. Only growth is rejected, so an app that exceeds its quota can still delete
    /// data.
    /// </summary>
    private ApplyDecision? CheckQuota(Usage usage, Usage allowed) =>
        usage.FindExcess(_change, allowed) is { } excess
            ? ApplyDecision.Reject(
                CommitRejection.QuotaExceeded,
                $"commit: the app {excess}. "
                    + "If the app has several partitions, these numbers are the share of one partition"
            )
            : null;

    /// <summary>Counts the stored data by tenant, unless it was counted with the commit's rules.</summary>
    private ApplyDecision? CountTenants(PartitionState state, Commit commit, bool groupIsEmpty)
    {
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (
                o.Tag != CommitTag.TenantQuota
                || state.Tenants?.Rules.SequenceEqual(o.Value) == true
            )
            {
                continue;
            }

            if (!groupIsEmpty)
            {
                return new ApplyDecision(ApplyOutcome.WriteGroupFirst, default);
            }

            if (KeyPartitioner.DecodeRules(o.Value) is not { } rules)
            {
                return ApplyDecision.Reject(
                    CommitRejection.Malformed,
                    "commit: the rules of a tenant's quota are not valid"
                );
            }

            state.Tenants = new TenantMeter(keyspace, keys, rules);
        }

        return null;
    }

    /// <summary>Counts the stored records of each prefix that a commit limits for the first time.</summary>
    private ApplyDecision? CountRecords(PartitionState state, Commit commit, bool groupIsEmpty)
    {
        var records = state.Records ??= new();
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (o.Tag != CommitTag.RecordQuota || records.HasCounted(o.Key))
            {
                continue;
            }

            if (!o.Key.EndsWith((byte)'/'))
            {
                return ApplyDecision.Reject(
                    CommitRejection.Malformed,
                    "commit: the prefix of a quota does not end with a slash"
                );
            }

            if (!groupIsEmpty)
            {
                return new ApplyDecision(ApplyOutcome.WriteGroupFirst, default);
            }

            records.Count(keyspace, keys, o.Key);
        }

        return null;
    }

    private void Measure(Commit commit)
    {
        var reader = commit.Read();
        if (commit.MutationCount == 1)
        {
            while (reader.TryRead(out var only))
            {
                if (IsCounted(only) && LengthAfter(only) is { } left)
                {
                    Add(only.Area, only.Key, left);
                }
            }

            return;
        }

        // If several operations touch one key, only the last one counts, and the old value is
        // subtracted once.
        _lengthsAfter.Clear();
        var byKey = _lengthsAfter.GetAlternateLookup<ReadOnlySpan<byte>>();
        Span<byte> stack = stackalloc byte[StackKeyBytesMax];
        while (reader.TryRead(out var o))
        {
            if (IsCounted(o) && LengthAfter(o) is { } left)
            {
                var length = 1 + o.Key.Length;
                var key = length <= StackKeyBytesMax ? stack[..length] : new byte[length];
                key[0] = (byte)o.Area;
                o.Key.CopyTo(key[1..]);
                byKey[key] = left;
            }
        }

        foreach (var (key, left) in _lengthsAfter)
        {
            Add((KeyArea)key[0], key.AsSpan(1), left);
        }
    }

    private bool IsCounted(in CommitOperation o) =>
        o.Tag.IsMutation()
        && (StorageRules.CountsTowardQuota(o.Area, o.Key) || _records?.Covers(o.Key) == true);

    /// <summary>
    /// Returns the length of a key's value after an operation. -1 if the key is deleted, null if
    /// the operation has no effect.
    /// </summary>
    private int? LengthAfter(in CommitOperation o)
    {
        switch (o.Tag)
        {
            case CommitTag.Delete:
                return -1;
            case CommitTag.DeleteIfRevision:
                return old.TryGetRevision(o.Area, o.Key, out var found) && found == o.Number
                    ? -1
                    : null;
            case CommitTag.Expire:
                return
                    old.TryGet(o.Area, o.Key, out var stored)
                    && stored.Revision == o.Number
                    && stored.HasExpired(old.StoreTimeMs)
                    ? -1
                    : null;
            default:
                return o.Value.Length;
        }
    }

    private void Add(KeyArea area, ReadOnlySpan<byte> key, int left)
    {
        var before = old.TryGet(area, key, out var found) ? key.Length + found.ValueBytes : 0;
        var after = left < 0 ? 0 : key.Length + left;
        if (!StorageRules.CountsTowardQuota(area, key))
        {
            _records!.Add(key, after - before);
            return;
        }

        var counted = area == KeyArea.Data ? (after > 0 ? 1 : 0) - (before > 0 ? 1 : 0) : 0;
        var change = new Usage(counted, after - before);
        _change += change;
        _tenants?.Add(area, key, change);
    }
}
