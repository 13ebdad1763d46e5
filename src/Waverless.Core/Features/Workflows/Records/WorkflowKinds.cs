using System.Globalization;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Workflows;

/// <summary>Declares the records of workflows.</summary>
internal static class WorkflowKinds
{
    public static IPlugin[] Create(StartMarkers starts) =>
        [
            new StatusKind(),
            new HistoryRecordKind(),
            new PointerKind(),
            new StartKind(),
            new AttemptKind(),
            new RequestRecords(),
            new WorkflowDirectory(),
            new DeliveredStarts(starts),
        ];

    private static RecordClaim ClaimByKey(RecordOwner owner, KvEntry record) =>
        PartsOf(record) is [_, var function, var id, ..]
            ? WorkflowDirectory.ClaimOfId(owner, function, id)
            : default;

    private static RecordClaim ClaimByStatus(RecordOwner owner, KvEntry record) =>
        PartsOf(record) is [_, var function, var id, ..]
        && WorkflowIds.TenantOf(id) is null
        && WorkflowJson.Read(new("", function), id, record.Value) is { } status
            ? owner.Is(status.Key, status.Context)
            : ClaimByKey(owner, record);

    private static string[] PartsOf(KvEntry record) => record.Key.ToString().Split('/');

    private static Relocation[] ToDirectory(RecordPlacement placement, KvKey key, KvEntry? entry) =>
        WorkflowPlacement.OfPointer(placement.Next, key.Span) is { } partition
            ? [placement.To(partition, key, entry)]
            : [];

    private sealed class StatusKind()
        : RecordKind(WorkflowKeys.StatusPrefix, RecordExport.Ordered, "A workflow"),
            IMovableKind
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimByStatus(owner, record);

        public override RecordClaim ClaimOfSweep(RecordOwner owner, string name) =>
            name.Split('/', 3) is [_, _, var id] ? owner.Is(WorkflowIds.TenantOf(id)) : default;

        public byte[]? ParentOf(ReadOnlySpan<byte> key) => WorkflowPlacement.StatusKeyOf(key);

        public async ValueTask<IEnumerable<Relocation>> PlaceAsync(
            RecordPlacement placement,
            KvKey key,
            KvEntry? entry
        ) =>
            entry is not { } status ? [placement.To(placement.At, key, null)]
            : key.Span.SequenceEqual(ParentOf(key.Span))
                ? await new WorkflowRelocation(placement).OfAsync(status)
            : [];

        public ValueTask<bool> HasMovingAsync(LayoutStore store, KeyPartitioner layout) =>
            store
                .AllAsync(0, KeyArea.System, KvRange.Prefix(Prefix))
                .AnyAsync(entry =>
                    WorkflowScan.Read(store.IdOf(0), entry)?.HomeIn(layout).Number > 0
                );
    }

    private sealed class HistoryRecordKind()
        : RecordKind("workflow-history/", RecordExport.Unordered, null),
            IMovableKind
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimByKey(owner, record);

        public override IExportCheck? CreateExportCheck(DataScope scope) =>
            scope.Tenant is null ? new ForeignCalls(scope.App) : null;

        public override IEnumerable<(PartitionId Source, ulong Revision)> CommitsIn(KvEntry record)
        {
            // A workflow drops an event whose id is in its history.
            var causes = new HashSet<string>();
            HistoryRecord.Decode(record.Value, [], causes);
            foreach (var cause in causes)
            {
                if (
                    cause.Split('#', '/') is [var app, var partition, var position]
                    && byte.TryParse(partition, CultureInfo.InvariantCulture, out var number)
                    && ulong.TryParse(
                        position.Split('.')[0],
                        CultureInfo.InvariantCulture,
                        out var revision
                    )
                )
                {
                    yield return (new(app, number), revision);
                }
            }
        }

        public byte[]? ParentOf(ReadOnlySpan<byte> key) => WorkflowPlacement.StatusKeyOf(key);

        // A history moves with its status.
        public ValueTask<IEnumerable<Relocation>> PlaceAsync(
            RecordPlacement placement,
            KvKey key,
            KvEntry? entry
        ) => new(entry is null ? [placement.To(placement.At, key, null)] : []);
    }

    private sealed class PointerKind()
        : RecordKind("workflow-pointer/", RecordExport.Unordered, null),
            IMovableKind
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimByStatus(owner, record);

        public ValueTask<IEnumerable<Relocation>> PlaceAsync(
            RecordPlacement placement,
            KvKey key,
            KvEntry? entry
        ) => new(ToDirectory(placement, key, entry));
    }

    private sealed class StartKind()
        : RecordKind("workflow-start/", RecordExport.Ordered, null),
            IMovableKind
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            PartsOf(record) is [_, _, var id, not "end"]
            && WorkflowIds.TenantOf(id) is null
            && EventRecord.Decode(record.Value.Span) is { } start
                ? owner.Is(start.PartitionKey, start.Context)
                : ClaimByKey(owner, record);

        public ValueTask<IEnumerable<Relocation>> PlaceAsync(
            RecordPlacement placement,
            KvKey key,
            KvEntry? entry
        ) => new(ToDirectory(placement, key, entry));

        public ValueTask<bool> HasMovingAsync(LayoutStore store, KeyPartitioner layout) =>
            store
                .AllAsync(0, KeyArea.System, KvRange.Prefix(Prefix))
                .AnyAsync(marker => WorkflowPlacement.OfPointer(layout, marker.Key.Span) > 0);
    }

    /// <summary>The record of a running call moves with the call's event.</summary>
    private sealed class AttemptKind() : RecordKind("attempt/", RecordExport.Unordered, null)
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            PartsOf(record) is [_, _, var function, var id, ..]
                ? WorkflowDirectory.ClaimOfId(owner, function, id)
                : default;
    }
}
