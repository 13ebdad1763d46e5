using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Repartitioning;

/// <summary>Determines where stored events belong in a layout of their app.</summary>
internal static class EventPlacement
{
    /// <summary>
    /// Returns the partition of a stored event, and its record with the partition key. The caller must run
    /// or store that record. It is the same instance if the key is unchanged.
    /// </summary>
    /// <exception cref="StorageException">The event's receiver could not be read.</exception>
    public static ValueTask<(int Partition, EventRecord Record)> OfAsync(
        DeployedApp app,
        KeyPartitioner to,
        IStorageEngine engine,
        PartitionId at,
        string function,
        EventRecord record
    )
    {
        app.TryFind(function, out var target);
        if (record.Kind.IsKeyChange())
        {
            var home =
                to.IsKeyed && target is { App.Manifest.IsKeyed: true }
                    ? to.IdOfValue(WorkKeys.Of(target, record)).Number
                : record.Key.Span.StartsWith("@"u8) ? 0
                : to.PartitionOf(record.Key.Span);
            return new(
                (home, record.WithPartitionKey(target is null ? null : WorkKeys.Of(target, record)))
            );
        }

        var site = new EventSite(app, to, engine, at, function);
        return HasKeyInBlob(target, record)
            ? OfLargeAsync(site, target!, record)
            : OfMessageAsync(site, target, record);
    }

    /// <summary>Returns whether only the whole payload of a large message can decide its key.</summary>
    private static bool HasKeyInBlob(DeployedFunction? target, EventRecord record) =>
        record.Stored is { IsAttachment: false }
        && target is { App.Manifest.IsKeyed: true }
        && (
            WorkKeys.PredatesKeys(target.App.Partitions, record.CreatedMs)
            || WorkKeys.PredatesKeyChange(target.App, record.CreatedMs)
            || (record.PartitionKey is null && target.Manifest.PartitionBy is not null)
        );

    private static async ValueTask<(int Partition, EventRecord Record)> OfLargeAsync(
        EventSite site,
        DeployedFunction target,
        EventRecord record
    )
    {
        var payloads = site.App.Plugins.Find<PayloadStore>()!;
        var key = await payloads.InspectAsync(site.At, record, whole => WorkKeys.Of(target, whole));
        return await OfMessageAsync(site, target, record.WithPartitionKey(key));
    }

    private static ValueTask<(int Partition, EventRecord Record)> OfMessageAsync(
        EventSite site,
        DeployedFunction? target,
        EventRecord record
    )
    {
        var app = site.App;
        var isEarlier =
            target is not null
            && app.Manifest.IsKeyed
            && WorkKeys.PredatesKeys(app.Partitions, record.CreatedMs);
        if (target is not null)
        {
            record = record.WithPartitionKey(WorkKeys.Of(target, record));
        }

        if (
            isEarlier
            && record.PartitionKey is null
            && !target!.NeedsFirstPartition
            && app.Plugins.Find<IReceiverDirectory>()?.ReadSenderKeyAsync(site, record) is { } key
        )
        {
            return InheritAsync(site with { Function = target.Address.Function }, record, key);
        }

        return PlaceAsync(site, record);
    }

    private static async ValueTask<(int, EventRecord)> InheritAsync(
        EventSite site,
        EventRecord record,
        Task<string?> key
    ) => await PlaceAsync(site, record.WithPartitionKey(await key));

    private static ValueTask<(int, EventRecord)> PlaceAsync(EventSite site, EventRecord record)
    {
        var (app, to, _, at, function) = site;
        if (to.Count == 1)
        {
            return new((0, record));
        }

        if (
            record.Kind != EventKind.Message
            || !record.Has(EventTraits.Addressed)
            || app.Plugins.Find<IReceiverDirectory>() is not { } receivers
        )
        {
            return new((PartitionOf(app, to, at.Number, function, record), record));
        }

        // The function forwards a message that was sent under this layout, if the receiver is elsewhere.
        var isCurrent =
            to.Epoch == app.Partitions.Epoch
            && at.Number < to.Count
            && (to.Former.IsEmpty || record.CreatedMs > to.Former[0].EndedMs);
        return isCurrent ? new((at.Number, record)) : LocateAsync(receivers, site, record);
    }

    private static async ValueTask<(int, EventRecord)> LocateAsync(
        IReceiverDirectory receivers,
        EventSite site,
        EventRecord record
    ) => (await receivers.PartitionOfAsync(site, record), record);

    private static int PartitionOf(
        DeployedApp app,
        KeyPartitioner to,
        int at,
        string function,
        EventRecord record
    )
    {
        if (record.PartitionKey is { } key && (to.IsKeyed || !app.Manifest.IsKeyed))
        {
            return to.PartitionOfValue(key);
        }

        if (to.IsKeyed && app.TryFind(function, out var target) && target.WritesUnpartitioned)
        {
            return 0;
        }

        return record is { Kind: EventKind.Message, OrderingKey.IsEmpty: false }
            ? OfOrderingKey(
                app.Partitions,
                to,
                at,
                Encoding.UTF8.GetString(record.OrderingKey.Span)
            )
            : at % to.Count;
    }

    // A message of an earlier release that is elsewhere was sent with a partition key, which it lacks.
    private static int OfOrderingKey(
        KeyPartitioner current,
        KeyPartitioner to,
        int at,
        string key
    ) =>
        to.IsKeyed
        || current.PartitionOfValue(key) == at
        || to.Former.Any(former => former.Partitions.PartitionOfValue(key) == at)
            ? to.PartitionOfValue(key)
            : at % to.Count;
}
