using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Exports;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Tenancy;

namespace Waverless.Hosting.Exports;

/// <summary>Deletes the records of a closed scope. Each step can be repeated.</summary>
internal sealed partial class ScopeEraser(ScopeStore store)
{
    private const int PassesMax = 16;

    private Commit _commit = store.Lockout!.NewCommit();

    private bool IsCounted => store.Lockout!.Kind == LockoutKind.Erasure;

    /// <param name="store">The tenant.</param>
    /// <param name="retention">Time for which the history of an absent node keeps its entries.</param>
    public static Task<DataProgress> EraseTenantAsync(ScopeStore store, TimeSpan retention) =>
        store.ChangeAsync(async () =>
        {
            await store.OpenAsync();
            await store.CloseAsync(LockoutKind.Erasure);
            await EraseHistoryAsync(store, retention);
            await EraseRulesAsync(store);
            foreach (var partition in await new ScopeEraser(store).ClearAsync())
            {
                var owner = new KvKey((await store.OwnerInAsync(partition.App)).Encode());
                await store.CommitAsync(
                    partition,
                    new Erasure(ErasureStep.Tenant, owner).ToCommit()
                );
                await store.CommitAsync(
                    partition,
                    store.Scope.ToFence(store.Lockout!.Version, isClosed: true, isErased: true)
                );
                await store.CommitAsync(partition, Erasure.Purge.ToCommit());
                store.Report();
            }

            if (store.MissingWork is { } reason)
            {
                var logger = store.Node.Parts.Loggers.CreateLogger<ScopeEraser>();
                LogIncomplete(logger, reason);
            }

            // The lockout itself contains the tenant's id.
            await store.ReopenAsync();
            await store.CommitAsync(RulePage.Partition, Erasure.Purge.ToCommit());
        });

    /// <summary>Deletes all current data and work, and returns the partitions of the scope.</summary>
    public async Task<List<PartitionId>> ClearAsync()
    {
        await (store.Node.Parts.Outbox?.DeleteAsync(store.Owns, store.Token) ?? Task.CompletedTask);

        // Outboxes and ending runs move records, so only a pass that finds nothing ends the deletion.
        for (var pass = 0; pass < PassesMax; pass++)
        {
            var (partitions, isFound) = (await store.ListPartitionsAsync(), false);
            foreach (var partition in partitions)
            {
                isFound |= await DeleteCallsAsync(partition);
            }

            // An event can be recognized by the status of its workflow, so the events go first.
            await (isFound ? store.AskNodesAsync("events") : Task.CompletedTask);
            foreach (var partition in partitions)
            {
                isFound |= await DeleteRecordsAsync(partition);
            }

            if (!isFound)
            {
                return partitions;
            }
        }

        throw ScopeStore.Unavailable($"New work keeps arriving for the {store.Scope}.");
    }

    private static async Task EraseHistoryAsync(ScopeStore store, TimeSpan retention)
    {
        var (node, tenant) = (store.Node, store.Scope.Tenant!);
        await store.AskNodesAsync("history");
        if (node.Cluster is { } cluster)
        {
            await cluster.Erasures.RecordTenantAsync(
                DataScope.HashOf(tenant),
                store.Nodes,
                retention,
                store.Token
            );
        }

        await (
            node.Parts.SharedHistory?.Store.DeleteAsync(entry =>
                entry.TenantIn(node.Parts.Contexts.Tenants) == tenant
                || entry.LacksTenant(node.Parts.Contexts.Tenants, node.Catalog.Current)
            )
            ?? Task.CompletedTask
        );
    }

    [LoggerMessage(1516, LogLevel.Warning, "The erasure of a tenant may be incomplete. {Reason}")]
    private static partial void LogIncomplete(ILogger logger, string reason);

    private static async Task EraseRulesAsync(ScopeStore store)
    {
        var rules = store.Node.RuleStore;
        foreach (
            var (scope, _) in rules
                .Rules.All.Where(one => one.Key.Key == store.Scope.Tenant)
                .ToList()
        )
        {
            await rules.ChangeAsync(
                RulePage.NumberOf(scope),
                page =>
                {
                    page.Rules.Remove(scope);
                    page.Resumes.Remove(RulePage.ImportOf(scope));
                },
                store.Token
            );
        }
    }

    /// <summary>Deletes the recorded calls that no other scope needs. Returns whether events wait.</summary>
    private async Task<bool> DeleteCallsAsync(PartitionId partition)
    {
        using var snapshot = await ScopeSnapshot.OpenAsync(store, partition);
        var (calls, isFound) = (await snapshot.ReadCallsAsync(), false);

        await foreach (var _ in snapshot.EventsAsync(other => calls.Remove(other.Calls)))
        {
            isFound = true;
            CountRecord();
        }

        await foreach (var record in snapshot.UnclaimedAsync())
        {
            Delete(record.Key.Span);
            await FlushAsync(partition, store.IsFull(_commit));
        }

        foreach (var key in calls.Values.SelectMany(keys => keys))
        {
            _commit.Delete(key.Span, KeyArea.System);
            await FlushAsync(partition, store.IsFull(_commit));
        }

        await FlushAsync(partition);
        return isFound;
    }

    private async Task<bool> DeleteRecordsAsync(PartitionId partition)
    {
        using var snapshot = await ScopeSnapshot.OpenAsync(store, partition);
        var isFound = false;
        await foreach (var entry in snapshot.KeysAsync())
        {
            isFound = true;
            _commit.Delete(entry.Key.Span);
            if (IsCounted && !DerivedKeys.Contains(TenantKeys.Local(entry.Key.Span)))
            {
                store.CountKey(entry.Value);
            }

            await FlushAsync(partition, store.IsFull(_commit));
        }

        await foreach (var entry in snapshot.RecordsAsync())
        {
            isFound = true;
            Delete(entry.Key.Span);
            await FlushAsync(partition, store.IsFull(_commit));
        }

        await FlushAsync(partition);
        await store.Node.Writes.Collector.DeleteMarkedAsync(partition);
        if (store.Node.Writes.PayloadSweeper is { } payloads)
        {
            await payloads.EraseAsync(partition, store.Scope.Tenant);
        }

        return isFound;
    }

    private void Delete(ReadOnlySpan<byte> record)
    {
        if (store.Plugins.KindOf(record)!.Erase(_commit, record))
        {
            CountRecord();
        }
    }

    private void CountRecord()
    {
        if (IsCounted)
        {
            store.CountRecord();
        }
    }

    private async ValueTask FlushAsync(PartitionId partition, bool isDue = true)
    {
        if (isDue && _commit.MutationCount > 0)
        {
            await store.CommitAsync(partition, _commit);
            _commit = store.Lockout!.NewCommit();
            store.Report();
        }
    }
}
