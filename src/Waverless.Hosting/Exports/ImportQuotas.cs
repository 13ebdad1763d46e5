using System.Text;
using Waverless.Entities.Keys;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>Refuses the first line of an import that exceeds a quota or a limit of its partition.</summary>
internal sealed class ImportQuotas(ScopeStore store)
{
    private readonly Dictionary<
        (PartitionId Partition, string Tenant),
        (long Keys, long Bytes)
    > _usage = [];
    private readonly Dictionary<PartitionId, DeferredCounts> _deferred = [];
    private readonly HashSet<(PartitionId, KvKey)> _states = [];

    public void Add(ImportLine line, StoredApp app, ImportedKey key, long blobBytes)
    {
        var (catalog, quiet) = (store.Node.Catalog.Current, store.Node.Commits.SystemCommits);
        var tenant = app.Rules is null
            ? ""
            : Encoding.UTF8.GetString(app.Rules.ValueIn(key.Entry.Key.Span));
        if (
            (
                app.Rules is not null && catalog.Apps.TryGetValue(app.Name, out var deployed)
                    ? store.Node.Tenants.Quotas!.Of(deployed, tenant)
                    : quiet.QuotaOf(catalog, app.Name)
            ) is
            { } quota
        )
        {
            var used = _usage.GetValueOrDefault((key.Partition, tenant));
            if (
                key.Kind is { } kind
                && (tenant is "" || !key.Prefix.Span.IsEmpty)
                && key.Prefixed(kind.Area + IndexKeys.State) is var state
                && _states.Add((key.Partition, state))
            )
            {
                used = (used.Keys + 1, used.Bytes + state.Span.Length + kind.CompleteState.Length);
            }

            _usage[(key.Partition, tenant)] = used = (
                used.Keys + 1 + key.Indexes.Length,
                used.Bytes
                    + blobBytes
                    + key.Entries.Sum(one => (long)one.Key.Span.Length + one.Value.Length)
            );
            if (used.Keys > quota.Keys || used.Bytes > quota.Bytes)
            {
                throw line.Error(ImportRefusals.Quota(key, tenant, used, quota));
            }
        }
    }

    public async ValueTask AddAsync(ImportLine line, WorkItem item)
    {
        var bytes = item
            .Records.Select(one => one.Value.Length)
            .Append(item.Event?.EncodedBytes ?? 0)
            .Max();
        if (bytes > store.Node.Commits.Limits.BatchBytesMax)
        {
            throw line.Error(
                $"The work has {bytes} bytes, which exceeds the size of a batch. Use the source's limits."
            );
        }

        var (partition, isTimer) = (
            item.Target.Partition,
            item.Event is null && StorageRules.IsTimer(KeyArea.System, item.Records[0].Key.Span)
        );
        if (!isTimer && item.Target.State != EventState.Delayed)
        {
            return;
        }

        if (!_deferred.TryGetValue(partition, out var used))
        {
            using var snapshot = await ScopeSnapshot.OpenAsync(store, partition);
            used = await snapshot.CountOthersAsync();
        }

        _deferred[partition] = used += isTimer ? new DeferredCounts(1, 0) : new(0, 1);
        var max = store.Node.Parts.Settings.Deferred.For(isRoot: false);
        if (isTimer ? used.Timers > max.Timers : used.Messages > max.Messages)
        {
            throw line.Error(
                $"{partition} would have more than "
                    + (
                        isTimer
                            ? $"{max.Timers} timers. Raise Waverless:TimersMax."
                            : $"{max.Messages} delayed messages. Raise Waverless:DelayedMessagesMax."
                    )
            );
        }
    }
}
