using System.Text;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Moves;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Shapes;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Flow;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Search;
using Waverless.Storage.Apply;
using Waverless.Timers;
using AppRecord = Waverless.Cluster.Messages.Wire.AppRecord;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Decides about the values that two stores have under one key.</summary>
/// <remarks>
/// Different values conflict unless a rule here names their key. A <see cref="RecordKind"/> cannot have
/// these rules, because the move precedes the node that creates the kinds.
/// </remarks>
internal sealed class MergeRules(long nowMs)
{
    /// <summary>Records about the state of a node, or about a timer or a payload that exists once.</summary>
    private static readonly string[] Interchangeable =
    [
        "clock-ahead",
        "credit-clock",
        "credit/",
        "layout/done/",
        "layout/plan",
        "limit-holds",
        "replay-check/",
        "timer/d/",
        "timer/e/",
        "workflow-started/",
        Locks.LockRecord.PrefixText,
        ObjectKeys.Prefix,
        PayloadKeys.Prefix,
        PredecessorWaits.SignalPrefix,
        SearchIndex.Mark,
        StoreRecords.Delivered,
        StoreRecords.Registration,
        StoreRecords.Store,
    ];

    /// <summary>Keys of the metadata about the nodes of a former cluster.</summary>
    private static readonly string[] OfNodes =
    [
        "erasures/",
        "greeting/",
        "secret/",
        $"{ClusterTriggerSwitch.CommandKey}/",
        CatalogKeys.AckPrefix,
        CatalogKeys.NodePrefix,
        CatalogKeys.UploadPrefix,
        MoveKeys.Map,
        MoveKeys.MemberPrefix,
    ];

    /// <summary>Results of an idempotency key that both hosts have served, and usage counters.</summary>
    private static readonly string[] Results = ["idempotency/", "json/", "job-of/", "scripts/"];

    /// <summary>The keys for which a different value was dropped.</summary>
    public List<string> Dropped { get; } = [];

    /// <summary>The keys with the same value in several stores, which can be separate counters.</summary>
    public HashSet<(string App, string Key)> EqualKeys { get; } = [];

    /// <summary>Returns the record to keep. Null if the two conflict.</summary>
    public MovedRecord? Merge(PartitionId partition, MovedRecord first, MovedRecord second)
    {
        var one = first.Value!.Value.Span;
        var other = second.Value!.Value.Span;
        var longer = EndOf(one) >= EndOf(other) ? first : second;
        if (StoredValue.Bytes(one).SequenceEqual(StoredValue.Bytes(other)))
        {
            if (IsOfUser(partition, first) && Math.Min(EndOf(one), EndOf(other)) > nowMs)
            {
                EqualKeys.Add((partition.App, NameOf(first)));
            }

            // An alarm is empty, and must stay with its timer.
            var isAlarm = IsSystem(first) && first.Key.Span[1..].StartsWith("alarm/"u8);
            return isAlarm ? first : longer;
        }

        if (IsSystem(first) && Starts(NameOf(first), Results))
        {
            Dropped.Add(NameOf(first));
            return longer;
        }

        var merged = IsSystem(first)
            ? MergeRecords(first, StoredValue.Bytes(one), StoredValue.Bytes(other))
            : MergeData(partition, first, StoredValue.Bytes(one), StoredValue.Bytes(other));
        return merged is null && Math.Min(EndOf(one), EndOf(other)) <= nowMs ? longer : merged;
    }

    public static string NameOf(MovedRecord record) =>
        Encoding.UTF8.GetString(record.Key.Span[1..]);

    public static bool IsSystem(MovedRecord record) => record.Key.Span[0] == (byte)KeySpace.Records;

    public static bool Starts(string name, params string[] prefixes) =>
        Array.Exists(prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns a record with another value, and with the same revision and deadline.</summary>
    public static MovedRecord With(MovedRecord record, ReadOnlySpan<byte> value)
    {
        var stored = record.Value!.Value.Span;
        return record with
        {
            Value = (byte[])[.. stored[..^StoredValue.Bytes(stored).Length], .. value],
        };
    }

    private static bool IsOfUser(PartitionId partition, MovedRecord record) =>
        partition != CatalogKeys.Partition
        && !IsSystem(record)
        && !DerivedKeys.Contains(TenantKeys.Local(record.Key.Span[1..]));

    private static long EndOf(ReadOnlySpan<byte> stored) =>
        StoredValue.DeadlineMs(stored) is > 0 and var deadline ? deadline : long.MaxValue;

    private static MovedRecord? MergeData(
        PartitionId partition,
        MovedRecord first,
        ReadOnlySpan<byte> one,
        ReadOnlySpan<byte> other
    )
    {
        var name = NameOf(first);
        if (partition == CatalogKeys.Partition)
        {
            if (name == ClusterTriggerSwitch.CommandKey)
            {
                return With(first, ClusterTriggerSwitch.Paused);
            }

            var isSame = Starts(name, CatalogKeys.AppPrefix)
                ? AppRecord.Parser.ParseFrom(one).Active == AppRecord.Parser.ParseFrom(other).Active
                : Starts(name, OfNodes);
            return isSame ? first : null;
        }

        if (!DerivedKeys.IsPerPartition(TenantKeys.Local(first.Key.Span[1..])))
        {
            return null;
        }

        // An index is complete only if it is in both stores. The node builds the others again.
        var indexes = new IndexSummary();
        string[] states = [Encoding.UTF8.GetString(one), Encoding.UTF8.GetString(other)];
        return indexes.Has(name)
            ? With(first, Encoding.UTF8.GetBytes(indexes.Combine(states)))
            : null;
    }

    private static byte[] RulesIn(ReadOnlySpan<byte> value)
    {
        var page = RulePage.Decode(value.ToArray());
        var rules = new RulePage(page.Number)
        {
            Rules = page.Rules,
            Limits = page.Limits,
            Lockouts = page.Lockouts,
        };
        return rules.Encode();
    }

    /// <summary>Returns the facts of both stores. The node searches their entities again.</summary>
    private static byte[] JoinShapes(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var surveyed = Encoding.UTF8.GetString(
            ShapeFacts.Empty.With([ShapeFact.Surveyed]).Encode()
        );
        var lines = Encoding.UTF8.GetString([.. one, (byte)'\n', .. other]).Split('\n');
        return Encoding.UTF8.GetBytes(string.Join('\n', lines.Except([surveyed])));
    }

    private static MovedRecord? MergeRecords(
        MovedRecord first,
        ReadOnlySpan<byte> one,
        ReadOnlySpan<byte> other
    )
    {
        var name = NameOf(first);
        if (Starts(name, Interchangeable))
        {
            return first;
        }

        if (Starts(name, ShapeRecords.Prefix))
        {
            return With(first, JoinShapes(one, other));
        }

        // The survey has put zeros in the places of the earlier stores.
        if (Starts(name, StoreRecords.Function))
        {
            return With(first, [.. one, .. other[one.Length..]]);
        }

        if (Starts(name, RulePage.Prefix))
        {
            return RulesIn(one).SequenceEqual(RulesIn(other)) ? first : null;
        }

        return
            TimerKeys.IsTimer(first.Key.Span[1..])
            && TimerRecord.Decode(one) is { } timer
            && TimerRecord.Decode(other)?.IsSameAs(timer) == true
            ? first
            : null;
    }
}
