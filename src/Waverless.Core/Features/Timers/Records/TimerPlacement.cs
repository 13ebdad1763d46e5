using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Timers;

/// <summary>Determines the partitions and keys of timers and their events in another layout.</summary>
internal sealed class TimerPlacement : IEventMover
{
    /// <summary>Returns the partition, the key and the value of a <c>timer/</c> record.</summary>
    public static (int Partition, byte[] Key, byte[] Value) Of(
        DeployedApp app,
        KeyPartitioner to,
        int at,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value
    )
    {
        if (TimerKeys.IsDeclared(key) || TimerRecord.Decode(value) is not { } timer)
        {
            return (at % to.Count, key.ToArray(), value.ToArray());
        }

        var (name, own) = (TimerKeys.NameOf(key), timer.PartitionKey);
        if (timer.Due is not null)
        {
            return (to.PartitionOfValue(own!), key.ToArray(), value.ToArray());
        }

        if (!to.IsKeyed)
        {
            // The timers of two keys can get the same name here. The caller must keep both.
            return (
                own is null ? at % to.Count : to.PartitionOfValue(own),
                TimerKeys.TimerOf(name, isDeclared: false),
                value.ToArray()
            );
        }

        if (own is null && !app.Partitions.IsKeyed && app.TryFind(timer.Function, out var function))
        {
            own = WorkKeys.OfEarlierWork(function, timer.Payload.Span);
        }

        own = own is null ? null : PartitionKeyText.Normalize(own);
        return (
            own is null ? at % to.Count : to.PartitionOfValue(own),
            TimerKeys.TimerOf(name, own),
            (timer with { PartitionKey = own }).Encode()
        );
    }

    public static string DescribeUnreadable(KvKey timer) =>
        $"Timer '{TimerKeys.NameOf(timer.Span)}' is damaged or needs a later version of Waverless. "
        + "Update this node, or delete the timer.";

    public void Adapt(EventForwarding events, EventMove move)
    {
        if (
            OrderingKeyOf(events.App, events.Next, move.Function, move.Stored.Record) is { } renamed
        )
        {
            (move.Record, move.ChangesKey) = (move.Record with { OrderingKey = renamed }, true);
        }
    }

    public static async ValueTask<IEnumerable<Relocation>> PlaceAsync(
        RecordPlacement placement,
        KvKey key,
        KvEntry? entry
    )
    {
        var alarm = new KvKey(TimerKeys.AlarmOf(key.Span));
        if (entry is not { } stored || TimerKeys.IsDeclared(key.Span))
        {
            return [placement.To(placement.At, key, null), placement.To(placement.At, alarm, null)];
        }

        var timer =
            TimerRecord.Decode(stored.Value.Span)
            ?? throw new StorageException(StorageError.NewerFormat, DescribeUnreadable(key));

        // A timer has no creation time from which its events could tell the age of its key.
        var marked =
            timer.PartitionKey is { } own
            && placement.Plan.Layout.Rules.Except(placement.Next.Rules).Any()
                ? MarkFormerKey(timer, own)
                : stored.Value;
        var (partition, name, value) = Of(
            placement.App,
            placement.Next,
            placement.At,
            key.Span,
            marked.Span
        );
        if (
            placement.Next.IsKeyed
            && !placement.Plan.Layout.IsKeyed
            && TimerKeys.ScopeOf(name) is null
        )
        {
            // In an app with tenants, the remaining timers run across tenants.
            if (placement.App.Manifest.Tenancy is null)
            {
                value = MarkFormerKey(timer, FormerKeys.None);
            }

            if (placement.IsFirstWarning(timer.Function))
            {
                Log.TimersWithoutKey(
                    placement.Parts.Logger,
                    placement.Store.App,
                    timer.Function,
                    TimerKeys.NameOf(name)
                );
            }
        }

        if (partition == placement.At && key.Span.SequenceEqual(name))
        {
            await placement.ReplaceAsync(stored, value);
        }
        else if (!placement.Plan.Layout.IsSingle)
        {
            name = await FreeNameAsync(placement, partition, name, key);
        }

        // The alarm is not read, because a due alarm counts as absent.
        return
        [
            placement.To(partition, key, stored with { Key = new KvKey(name), Value = value }),
            placement.To(
                partition,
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
    private static async Task<byte[]> FreeNameAsync(
        RecordPlacement placement,
        int partition,
        byte[] name,
        KvKey original
    )
    {
        var origin = RelocationMarks.OriginOf(placement.At, KeyArea.System, original);
        var mark = RelocationMarks.KeyOf(RelocationMark.Incoming, KeyArea.System, name);
        var claim = LayoutStore.NewCommit();
        claim.RequireAbsent(name, KeyArea.System);
        claim.RequireAbsent(mark, KeyArea.System);
        claim.Put(mark, origin, KeyArea.System);
        var isFree =
            (placement.Plan.Layout.IsKeyed && TimerKeys.ScopeOf(name) is not null)
            || await placement.Store.TryCommitAsync(partition, claim, placement.Plan.Epoch)
                is not null
            || (await placement.Store.GetRecordAsync(partition, mark))?.Value.Span.SequenceEqual(
                origin
            ) == true;
        return isFree ? name : [.. name, .. LeftoverTimer.SuffixOf(origin)];
    }

    /// <summary>Returns the new ordering key of an event whose timer gets a partition key, or null.</summary>
    private static byte[]? OrderingKeyOf(
        DeployedApp app,
        KeyPartitioner to,
        string function,
        EventRecord record
    )
    {
        var key = record.OrderingKey.Span.TrimStart("0123456789"u8);
        if (
            record.Kind != EventKind.Timer
            || app.Partitions.IsKeyed
            || !to.IsKeyed
            || !key.StartsWith("timer/c/"u8)
            || !app.TryFind(function, out var target)
            || (record.PartitionKey ?? WorkKeys.OfEarlierWork(target, record.Payload.Span))
                is not { } scope
        )
        {
            return null;
        }

        var renamed = TimerKeys.TimerOf(TimerKeys.NameOf(key), PartitionKeyText.Normalize(scope));
        return [.. record.OrderingKey.Span[..^key.Length], .. renamed];
    }

    /// <summary>Returns the timer with the mark that its partition key is from an earlier layout.</summary>
    private static byte[] MarkFormerKey(TimerRecord timer, string key) =>
        (timer with { Context = FormerKeys.Mark(timer.Context, key) }).Encode();
}
