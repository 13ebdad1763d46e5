using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Tenancy;

/// <summary>Finds work in a partition that would lose its tenant when tenants are added or removed.</summary>
internal sealed class TenantWorkSurvey(LayoutStore store, AppManifest version, int partition)
{
    private bool IsRemoval => version.Tenancy is null;

    /// <param name="isKeyed">Whether the data has partition keys, so that no work gets a new key.</param>
    /// <param name="isServed">False for a partition of another node.</param>
    public async Task<string?> FindErrorAsync(bool isKeyed, bool isServed) =>
        await FindAsync(isKeyed, isServed) is not { } work ? null
        : IsRemoval
            ? $"{work} belongs to a tenant, but this version has no tenants. Call UseTenants without "
                + "Except for the app, or erase the tenants first."
        : $"{work} has no tenant that UseTenants can adopt. In the previous version, "
            + "delete such timers, and let other such work end. Set the timers again after the update.";

    private async Task<string?> FindAsync(bool isKeyed, bool isServed)
    {
        await foreach (var entry in RecordsAsync(new(TimerKeys.All.ToArray())))
        {
            var name = TimerKeys.NameOf(entry.Key.Span);
            if (
                TimerRecord.Decode(entry.Value.Span)?.Context.Baggage is { } baggage
                && (
                    IsRemoval
                        ? baggage.Tenant is not null
                        : baggage.CarriedTenant is not null && !TimerNames.IsShared(name)
                )
            )
            {
                return $"The timer '{name}'";
            }
        }

        var id = store.IdOf(partition);
        await foreach (var entry in RecordsAsync(WorkflowKeys.StatusPrefix))
        {
            if (
                WorkflowScan.Read(id, entry) is { } flow
                && (
                    IsRemoval
                        ? flow.StoredId != flow.Id
                        : !flow.HasEnded
                            && (
                                flow.Key is null && isKeyed
                                    ? NeedsTenant(flow.Function.Function)
                                    : LosesCarried(flow.Function.Function, flow.Context, flow.Key)
                            )
                )
            )
            {
                return $"The workflow '{flow.Id}' of '{flow.Function}'";
            }
        }

        await foreach (
            var (lane, (_, record)) in isServed
                ? store.AllEventsAsync(partition)
                : RemoteEventsAsync()
        )
        {
            if (Loses(lane.Function, EventRecord.Decode(record.Span)))
            {
                var kind = lane.State == EventState.Dead ? "dead letter" : "waiting event";
                return $"A {kind} of '{lane.Function}'";
            }
        }

        return null;

        // The status of a started workflow decides for its messages.
        bool Loses(string function, EventRecord? record) =>
            record is not null
            && (!WorkflowInput.IsIn(record.Key.Span) || WorkflowInput.IsStartIn(record.Key.Span))
            && (
                IsRemoval
                    ? record.Context.Baggage.Tenant is not null
                    : !record.Kind.IsKeyChange()
                        && LosesCarried(function, record.Context, record.PartitionKey)
            );

        bool LosesCarried(string function, WorkContext context, string? key) =>
            TenantRule.OfEarlierWork(version, context.Baggage) is { } tenant
            && (key is null ? isKeyed : PartitionKeyText.Normalize(key) != tenant)
            && NeedsTenant(function);
    }

    private async IAsyncEnumerable<(EventQuery, StoredEvent)> RemoteEventsAsync()
    {
        using var snapshot = await store.Engine.SnapshotAsync(
            store.IdOf(partition),
            default,
            default
        );
        var range = KvRange.Prefix(new(SnapshotEventKeys.Prefix.ToArray()));
        for (KvKey? next = range.From; next is { } from; )
        {
            var page = await snapshot.ScanAsync(range.ContinueAt(from), KeyArea.System, default);
            foreach (var entry in page.Entries)
            {
                if (SnapshotEventKeys.LaneOf(entry.Key) is { State: not EventState.Outbox } lane)
                {
                    yield return (lane, new(default, entry.Value));
                }
            }

            next = page.Next;
        }
    }

    private bool NeedsTenant(string function) =>
        version.Find(function)?.Tenants != TenantMode.Across;

    private IAsyncEnumerable<KvEntry> RecordsAsync(KvKey prefix) =>
        store.AllAsync(partition, KeyArea.System, KvRange.Prefix(prefix));
}
