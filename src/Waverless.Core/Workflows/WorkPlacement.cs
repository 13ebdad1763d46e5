using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Timers;

namespace Waverless.Workflows;

/// <summary>Determines where stored events, timers and workflows belong in a layout of their app.</summary>
internal static class WorkPlacement
{
    /// <summary>Maximum number of ancestors from which a workflow without a key can get one.</summary>
    private const int AncestorsMax = 16;

    /// <summary>
    /// Returns the partition of a stored event, and its record with the partition key. The caller must run
    /// or store that record. It is the same instance if the key is unchanged.
    /// </summary>
    /// <exception cref="StorageException">The event's workflow could not be read.</exception>
    public static ValueTask<(int Partition, EventRecord Record)> OfEventAsync(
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
            && SenderOf(record) is { } sender
        )
        {
            return InheritAsync(app, to, engine, at, target, record, sender);
        }

        return PlaceAsync(app, to, engine, at, function, record);
    }

    /// <summary>Returns the partition, the key and the value of a <c>timer/</c> record.</summary>
    public static (int Partition, byte[] Key, byte[] Value) OfTimer(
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

    /// <summary>Returns the new ordering key of an event whose timer gets a partition key, or null.</summary>
    public static byte[]? OfTimerEvent(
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

    /// <summary>
    /// Returns the status, the history and the pointer of a workflow. Empty if the workflow is gone, or if a
    /// run in another partition has taken its id. An existing pointer is returned unchanged.
    /// </summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public static async ValueTask<List<(int Partition, KvEntry Entry)>> OfWorkflowAsync(
        DeployedApp app,
        KeyPartitioner to,
        IStorageEngine engine,
        PartitionId at,
        KvKey statusKey
    )
    {
        var store = new RecordReader(engine, at);
        if (await store.ReadEntryAsync(statusKey.Span.ToArray(), default) is not { } entry)
        {
            return [];
        }

        if (WorkflowScan.Read(at, entry) is not { } stored)
        {
            return [(at.Number % to.Count, entry)];
        }

        var location = new WorkflowLocation(
            engine,
            app.Partitions,
            stored.Function,
            stored.StoredId
        );
        if (
            WorkflowLocation.HasPointers(location.Layout)
            && (await location.ReadAsync(default)).Status?.CreatedAt > stored.CreatedAt
        )
        {
            return [];
        }

        var status = await WithKeyAsync(app, store, stored);
        var (home, directory) = (status.HomeIn(to).Number, to.DirectoryOf(status.StoredId).Number);
        var history = await store.ReadRecordsAsync(
            WorkflowRecords.HistoryOf(status.Function.Function, status.StoredId),
            default
        );
        List<(int, KvEntry)> all =
        [
            (home, status == stored ? entry : entry with { Value = WorkflowJson.Write(status) }),
            .. history.Select(record => (home, record)),
        ];
        if (home != directory)
        {
            all.Add(
                (
                    directory,
                    location.Pointer
                        ?? entry with
                        {
                            Key = new KvKey(location.PointerKey),
                            Value = WorkflowLocation.PointerTo(status),
                        }
                )
            );
        }

        return all;
    }

    /// <summary>Returns the status key for a status or history key. Null for other system keys.</summary>
    public static byte[]? StatusKeyOf(ReadOnlySpan<byte> systemKey) =>
        PartsOf(systemKey) is ["workflow" or "workflow-history", var function, var id, _]
            ? WorkflowKeys.StatusOf(function, id)
            : null;

    /// <summary>Returns the partition of a pointer or start marker. Null for other system keys.</summary>
    public static int? OfPointer(KeyPartitioner to, ReadOnlySpan<byte> systemKey) =>
        PartsOf(systemKey) is ["workflow-pointer" or "workflow-start", _, var id, _]
            ? to.DirectoryOf(id).Number
            : null;

    private static string[] PartsOf(ReadOnlySpan<byte> systemKey) =>
        systemKey.StartsWith("workflow"u8) ? Encoding.UTF8.GetString(systemKey).Split('/', 4) : [];

    /// <summary>Returns the workflow that has sent a call or started a child. Otherwise null.</summary>
    private static ReplyAddress? SenderOf(EventRecord record) =>
        WorkflowInput.Of(record) is { IsStart: true } start
            ? TurnInputs.ParentOf(start)
            : JobTag.Of(record)?.Caller;

    private static async ValueTask<(int, EventRecord)> InheritAsync(
        DeployedApp app,
        KeyPartitioner to,
        IStorageEngine engine,
        PartitionId at,
        DeployedFunction target,
        EventRecord record,
        ReplyAddress sender
    )
    {
        var key = await KeyOfAsync(app, engine, sender, AncestorsMax);
        return await PlaceAsync(
            app,
            to,
            engine,
            at,
            target.Address.Function,
            record.WithPartitionKey(key)
        );
    }

    private static ValueTask<(int, EventRecord)> PlaceAsync(
        DeployedApp app,
        KeyPartitioner to,
        IStorageEngine engine,
        PartitionId at,
        string function,
        EventRecord record
    )
    {
        if (to.Count == 1)
        {
            return new((0, record));
        }

        if (record.Kind != EventKind.Message || !WorkflowInput.IsIn(record.Key.Span))
        {
            return new((PartitionOf(app, to, at.Number, function, record), record));
        }

        // A turn forwards a message that was sent under this layout, if the workflow is elsewhere.
        var isCurrent =
            to.Epoch == app.Partitions.Epoch
            && at.Number < to.Count
            && (to.Former.IsEmpty || record.CreatedMs > to.Former[0].EndedMs);
        return isCurrent
            ? new((at.Number, record))
            : OfInputAsync(app, to, engine, at, function, record);
    }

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

    private static async ValueTask<(int, EventRecord)> OfInputAsync(
        DeployedApp app,
        KeyPartitioner to,
        IStorageEngine engine,
        PartitionId at,
        string function,
        EventRecord record
    )
    {
        var id = Encoding.UTF8.GetString(record.OrderingKey.Span);
        var location = await new WorkflowLocation(
            engine,
            app.Partitions,
            new(at.App, function),
            id
        ).ReadAsync(default);

        // A message that has not reached its workflow stays behind the messages that have.
        if (
            location.Status is not { } status
            || (to.Epoch != location.Layout.Epoch && location.Home != at)
        )
        {
            return (to.DirectoryOf(id).Number, record);
        }

        status = await WithKeyAsync(app, new(engine, location.Home), status);
        return (status.HomeIn(to).Number, record);
    }

    /// <summary>Gives a workflow from before the app had keys the key of its input or its parent.</summary>
    public static async ValueTask<Workflow> WithKeyAsync(
        DeployedApp app,
        RecordReader store,
        Workflow status,
        int ancestors = AncestorsMax
    )
    {
        if (
            status.Key is not null
            || app.Partitions.IsKeyed
            || !app.Manifest.IsKeyed
            || !app.TryFind(status.Function.Function, out var function)
        )
        {
            return status;
        }

        // A run that has not started gets its key from its start message.
        string? key = null;
        if (
            !function.NeedsFirstPartition
            && status.WaitsFor is not [WorkflowRecords.Restarting]
            && await new WorkflowRecords(status.Function.Function, status.StoredId).ReadInputAsync(
                store
            )
                is { } input
        )
        {
            key =
                TenantRule.OfEarlierWork(app.Manifest, status.Context.Baggage)
                ?? WorkKeys.OfEarlierWork(function, input.Span)
                ?? await KeyOfAsync(app, store.Engine, status.Parent, ancestors);
        }

        return status.WithKey(key, function);
    }

    private static async ValueTask<string?> KeyOfAsync(
        DeployedApp app,
        IStorageEngine engine,
        ReplyAddress? workflow,
        int ancestors
    )
    {
        if (workflow is null || ancestors == 0 || workflow.Workflow.App != app.Manifest.Name)
        {
            return null;
        }

        var location = await new WorkflowLocation(
            engine,
            app.Partitions,
            workflow.Workflow,
            workflow.Id
        ).ReadAsync(default);
        return location.Status is { } status
            ? (await WithKeyAsync(app, new(engine, location.Home), status, ancestors - 1)).Key
            : null;
    }
}
