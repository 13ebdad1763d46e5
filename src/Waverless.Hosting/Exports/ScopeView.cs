using System.Globalization;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster.Views;
using Waverless.Events;
using Waverless.Hosting.Logs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Hosting.Exports;

/// <summary>Does the steps of a <see cref="ScopeStore"/> that need each node's memory or files.</summary>
internal sealed class ScopeView(IServiceProvider services) : INodeView
{
    public string Name => ScopeStore.ViewName;

    public bool IsPublic => false;

    public TimeSpan Timeout => TimeSpan.FromMinutes(5);

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var scope = new DataScope(query["app"], query["tenant"]);
        var store = new ScopeStore(services, scope, null, ct)
        {
            Lockout = new(
                scope,
                default,
                long.Parse(query["version"]!, CultureInfo.InvariantCulture)
            ),
        };
        switch (query["step"])
        {
            case "pause":
                store.Node.Events.ExportPauses.Begin(
                    query["id"]!,
                    scope,
                    store.Node.Foundation.Tasks
                );
                return new(ReadOnlyMemory<byte>.Empty);
            case "history":
                services
                    .GetRequiredService<LogRing>()
                    .Erase(scope.Tenant!, store.Node.Execution.Ids.Last);
                break;
            case "resume":
                return new(
                    Encoding.UTF8.GetBytes(
                        store.Node.Events.ExportPauses.End(query["id"]!) ? "" : "expired"
                    )
                );
        }

        var own = store
            .Node.Engine.Partitions.Where(one =>
                one.App == (scope.App ?? one.App) && one.App != PartitionId.MetadataApp
            )
            .ToList();

        // A scan must not hold up the requests of another node.
        await Task.Yield();
        foreach (var partition in own)
        {
            // An export must not contain the events that have already run.
            await (store.Node.Events.Find(partition)?.Completions.FlushAllAsync() ?? default);
            await (
                query["step"] == "events" ? DeleteEventsAsync(store, partition) : Task.CompletedTask
            );
        }

        return query["step"] == "history" && store.Node.History is { } history
            ? await Views.HistoryErasure.RunAsync(
                history,
                () => history.EraseTenantAsync(DataScope.HashOf(scope.Tenant!))
            )
            : new(
                Encoding.UTF8.GetBytes(
                    string.Join('\n', own.Select(one => $"{one.App}#{one.Number}"))
                )
            );
    }

    private static async Task DeleteEventsAsync(ScopeStore store, PartitionId partition)
    {
        using var snapshot = await ScopeSnapshot.OpenAsync(store, partition);
        await foreach (var page in ReadPagesAsync(snapshot))
        {
            var commit = store.Lockout!.NewCommit();
            foreach (var (stored, target) in page)
            {
                if (stored.State == EventState.Outbox)
                {
                    commit.Sent(stored.Position);
                    continue;
                }

                commit.Complete(
                    Encoding.UTF8.GetBytes(target.Function),
                    stored.State,
                    stored.Position
                );
                foreach (var records in store.Plugins.Of<IEventRecords>())
                {
                    records.Erase(commit, target, stored);
                }
            }

            // A new owner of the partition would keep the events in its lanes.
            commit.Ownership = store.Node.Events.Find(partition)?.Partition.Ownership;
            await store.CommitAsync(partition, commit);
            page.ForEach(one => Remove(store.Node.Events, partition, one));
        }
    }

    private static async IAsyncEnumerable<List<ScopeEvent>> ReadPagesAsync(ScopeSnapshot snapshot)
    {
        const int EventsMax = 128,
            BytesMax = 4 * 1024 * 1024;
        var (page, bytes) = (new List<ScopeEvent>(), 0L);
        await foreach (var found in snapshot.EventsAsync())
        {
            page.Add(found);
            bytes += found.Stored.Bytes;
            if (page.Count == EventsMax || bytes >= BytesMax)
            {
                yield return page;
                (page, bytes) = ([], 0);
            }
        }

        if (page.Count > 0)
        {
            yield return page;
        }
    }

    private static void Remove(EventQueues queues, PartitionId partition, ScopeEvent deleted)
    {
        var (stored, target) = deleted;
        var letter = DeadLetterId.Of(partition, target.Function, stored.Position);
        if (stored.State == EventState.Outbox)
        {
            queues.Order.Delivered(partition, target.Partition, [stored.Position]);
        }
        else if (stored.State == EventState.Dead)
        {
            queues.Keeper.Removed([letter]);
        }
        else
        {
            queues.Parked.Remove(letter);
            queues.Find(partition)?.FindLane(target.Function)?.Remove(stored);
        }
    }
}
