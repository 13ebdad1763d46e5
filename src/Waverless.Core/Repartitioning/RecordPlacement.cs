using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Kv.Transfer;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Repartitioning;

/// <summary>A record of the next layout.</summary>
internal readonly record struct RecordCopy(int Partition, KvEntry Entry);

/// <summary>A record of the current layout, and the records that it needs in the next one.</summary>
/// <param name="Area">Area of the record and of its copies.</param>
/// <param name="Key">Key of the record.</param>
/// <param name="IsLeaving">Whether the next layout lacks the record itself.</param>
/// <param name="Copies">The records to create.</param>
internal sealed record Relocation(KeyArea Area, KvKey Key, bool IsLeaving, RecordCopy[] Copies);

/// <summary>Decides where the records of one partition belong in the next layout.</summary>
internal sealed class RecordPlacement(
    LayoutStore store,
    DeployedApp app,
    int at,
    LayoutPlan plan,
    LayoutParts parts
)
{
    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);
    private readonly KeyPartitioner _to = plan.Other.ToPartitioner(store.App, 0, []);

    /// <summary>Returns the relocations of a record, and of the records that depend on it.</summary>
    /// <param name="area">Area of the record.</param>
    /// <param name="key">Key of the record.</param>
    /// <param name="entry">The record. Null if it has been deleted.</param>
    public async Task<IEnumerable<Relocation>> OfAsync(KeyArea area, KvKey key, KvEntry? entry)
    {
        if (area == KeyArea.Data)
        {
            return DerivedKeys.IsPerPartition(key.Span)
                ? [new(area, key, IsLeaving: entry is not null && at >= _to.Count, [])]
                : [To(PartitionOf(key.Span), area, key, entry)];
        }

        if (key.Span.StartsWith(SetRecords.Prefix))
        {
            return [To(PartitionOf(SetRecords.DataKeyOf(key).Span), area, key, entry)];
        }

        if (TimerKeys.IsTimer(key.Span))
        {
            return await OfTimerAsync(key, entry);
        }

        if (TimerKeys.WorkflowOf([]) is var started && key.Span.StartsWith(started))
        {
            var name = key.Span[started.Length..].ToArray();
            if (
                !plan.Layout.IsKeyed
                && entry is { } id
                && await store.GetRecordAsync(at, name) is { } timer
            )
            {
                name = WorkPlacement.OfTimer(app, _to, at, name, timer.Value.Span).Key;
                entry = id with { Key = new KvKey(TimerKeys.WorkflowOf(name)) };
            }

            var scope = TimerKeys.ScopeOf(name);
            return
            [
                To(scope is null ? at % _to.Count : _to.PartitionOfValue(scope), area, key, entry),
            ];
        }

        if (BlobKeys.KindOf(key.Span) is not BlobRecord.None)
        {
            return await OfBlobAsync(key, entry);
        }

        if (WorkPlacement.OfPointer(_to, key.Span) is { } partition)
        {
            return [To(partition, area, key, entry)];
        }

        // An alarm moves with its timer, and a history with its status.
        return WorkPlacement.StatusKeyOf(key.Span) is not { } status ? []
            : entry is null ? [To(at, area, key, null)]
            : key.Span.SequenceEqual(status) ? await OfWorkflowAsync(entry.Value)
            : [];
    }

    public static string DescribeUnreadable(KvKey timer) =>
        $"Timer '{TimerKeys.NameOf(timer.Span)}' is damaged or needs a later version of Waverless. "
        + "Update this node, or delete the timer.";

    private static byte[] Mark(TimerRecord timer, string key) =>
        (
            timer with
            {
                Context = FormerKeys.Mark(timer.Context, key) with { PrefersTags = true },
            }
        ).Encode();

    // A key that the current layout does not find stays where it is.
    private int PartitionOf(ReadOnlySpan<byte> key) =>
        plan.Layout.PartitionOf(key) == at ? _to.PartitionOf(key) : at;

    private Relocation To(int partition, KeyArea area, KvKey key, KvEntry? entry) =>
        entry is { } copy && (partition != at || copy.Key != key)
            ? new(area, key, IsLeaving: true, [new(partition, copy)])
            : new(area, key, IsLeaving: false, []);

    private async Task<IEnumerable<Relocation>> OfBlobAsync(KvKey key, KvEntry? entry)
    {
        var id = BlobKeys.IdOf(key.Span);
        if (entry is not null && BlobKeys.KindOf(key.Span) == BlobRecord.Doomed)
        {
            // The chunks are deleted here, so their copies would have no owner.
            return await store
                .AllAsync(at, KeyArea.System, BlobKeys.Chunks(id.Span))
                .Select(chunk => To(at, KeyArea.System, chunk.Key, null))
                .ToListAsync();
        }

        var owner = await store.GetRecordAsync(at, BlobKeys.Owner(id.Span));
        return
        [
            To(owner is { } found ? PartitionOf(found.Value.Span) : at, KeyArea.System, key, entry),
        ];
    }

    private async Task<IEnumerable<Relocation>> OfTimerAsync(KvKey key, KvEntry? entry)
    {
        var alarm = new KvKey(TimerKeys.AlarmOf(key.Span));
        if (entry is not { } stored || TimerKeys.IsDeclared(key.Span))
        {
            return [To(at, KeyArea.System, key, null), To(at, KeyArea.System, alarm, null)];
        }

        var timer =
            TimerRecord.Decode(stored.Value.Span)
            ?? throw new StorageException(StorageError.NewerFormat, DescribeUnreadable(key));

        // A timer has no creation time from which its events could tell the age of its key.
        var marked =
            parts.Behaviors.StrictEntities
            && timer.PartitionKey is { } own
            && plan.Layout.Rules.Except(_to.Rules).Any()
                ? Mark(timer, own)
                : stored.Value;
        var (partition, name, value) = WorkPlacement.OfTimer(app, _to, at, key.Span, marked.Span);
        if (_to.IsKeyed && !plan.Layout.IsKeyed && TimerKeys.ScopeOf(name) is null)
        {
            // In an app with tenants, the remaining timers run across tenants.
            if (parts.Behaviors.StrictEntities && app.Manifest.Tenancy is null)
            {
                value = Mark(timer, FormerKeys.None);
            }

            if (_warned.TryAdd(timer.Function, true))
            {
                Log.TimersWithoutKey(
                    parts.Logger,
                    store.App,
                    timer.Function,
                    TimerKeys.NameOf(name)
                );
            }
        }

        if (partition == at && key.Span.SequenceEqual(name))
        {
            await ReplaceAsync(stored, value);
        }
        else if (!plan.Layout.IsSingle)
        {
            name = await FreeNameAsync(partition, name, key);
        }

        // The alarm is not read, because a due alarm counts as absent.
        return
        [
            To(
                partition,
                KeyArea.System,
                key,
                stored with
                {
                    Key = new KvKey(name),
                    Value = value,
                }
            ),
            To(
                partition,
                KeyArea.System,
                alarm,
                new KvEntry(
                    new KvKey(TimerKeys.AlarmOf(name)),
                    default,
                    stored.Number,
                    timer.NextMs
                )
            ),
        ];
    }

    /// <summary>Timers of different partitions can have the same name. All but one get a suffix.</summary>
    private async Task<byte[]> FreeNameAsync(int partition, byte[] name, KvKey original)
    {
        var origin = RecordCopier.OriginOf(at, KeyArea.System, original);
        var mark = RelocationMarks.KeyOf(RelocationMark.Incoming, KeyArea.System, name);
        var claim = LayoutStore.NewCommit();
        claim.RequireAbsent(name, KeyArea.System);
        claim.RequireAbsent(mark, KeyArea.System);
        claim.Put(mark, origin, KeyArea.System);
        var isFree =
            (plan.Layout.IsKeyed && TimerKeys.ScopeOf(name) is not null)
            || await store.TryCommitAsync(partition, claim, plan.Epoch) is not null
            || (await store.GetRecordAsync(partition, mark))?.Value.Span.SequenceEqual(origin)
                == true;
        return isFree ? name : [.. name, .. LeftoverTimer.SuffixOf(origin)];
    }

    private async Task<IEnumerable<Relocation>> OfWorkflowAsync(KvEntry status)
    {
        var (own, pointers) = (new List<Relocation>(), new List<RecordCopy>());
        var from = plan.Layout.ToPartitioner(store.App, 0, []);
        foreach (
            var (partition, entry) in await WorkPlacement.OfWorkflowAsync(
                app,
                _to,
                store.Engine,
                store.IdOf(at),
                status.Key
            )
        )
        {
            if (WorkPlacement.OfPointer(from, entry.Key.Span) is not { } existing)
            {
                own.Add(To(partition, KeyArea.System, entry.Key, entry));
                if (entry.Key == status.Key)
                {
                    WarnIfWithoutTenant(entry);
                }

                if (partition == at && entry.Key == status.Key)
                {
                    await ReplaceAsync(status, entry.Value);
                }
            }
            else if (await store.GetAsync(existing, KeyArea.System, entry.Key) is null)
            {
                // A pointer that exists moves by itself.
                pointers.Add(new(partition, entry));
            }
        }

        return own.Select(one =>
            one.Key == status.Key ? one with { Copies = [.. one.Copies, .. pointers] } : one
        );
    }

    private void WarnIfWithoutTenant(KvEntry status)
    {
        if (
            app.Manifest.Tenancy is not null
            && WorkflowScan.Read(store.IdOf(at), status) is { Key: null, HasEnded: false } flow
            && app.TryFind(flow.Function.Function, out var function)
            && function.NeedsTenant()
            && _warned.TryAdd($"workflow/{flow.Function.Function}", true)
        )
        {
            Log.WorkflowsWithoutTenant(parts.Logger, store.App, flow.Function.Function, flow.Id);
        }
    }

    /// <summary>Adds the partition key to a record that stays. If it has changed, it is marked.</summary>
    private async Task ReplaceAsync(KvEntry stored, ReadOnlyMemory<byte> value)
    {
        if (!stored.Value.Span.SequenceEqual(value.Span))
        {
            var commit = new Commit();
            commit.Relocate(stored.Number);
            LayoutStore.Require(commit, stored.Key.Span, stored.Number);
            LayoutStore.Put(commit, KeyArea.System, stored with { Value = value });
            await store.TryCommitAsync(at, commit, plan.Epoch);
        }
    }
}
