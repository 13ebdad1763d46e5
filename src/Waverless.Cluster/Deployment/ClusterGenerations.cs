using Waverless.Apps;
using Waverless.Cluster.Messages.Wire;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Nodes;
using Waverless.Repartitioning;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Keeps the <see cref="AppGeneration"/> of this node and of its partitions in line with the catalog.
/// </summary>
internal sealed class ClusterGenerations(
    CatalogStore catalog,
    NodeServices node,
    ClusterConnection connection
)
{
    private IStorageEngine Local => connection.Engine.Inner;

    /// <summary>Adopts the generation of a record, after the node has unloaded any earlier app.</summary>
    public void Apply(AppRecord record)
    {
        var gate = node.Catalog.GateOf(record.App);
        var before = gate.Generation;
        gate.Generation = AppGeneration.After(record.DeletedMicros);
        if (gate.Generation < before)
        {
            Local.PartitionsOf(record.App).FindAll(connection.IsLocal).ForEach(Check);
        }
    }

    /// <summary>Holds the events and timers of an app while a partition belongs to a later app.</summary>
    public void Check(PartitionId partition)
    {
        if (IsAhead(partition))
        {
            node.Catalog.GateOf(partition.App).Hold();
            node.Tasks.Start(() => CatchUpAsync(partition));
        }
    }

    private bool IsAhead(PartitionId partition) =>
        Local.As<IRepartitionable>()?.GenerationOf(partition)
        > node.Catalog.GenerationOf(partition.App);

    private async Task CatchUpAsync(PartitionId partition)
    {
        await new BackgroundLoop(node.Tasks, AppRemover.RetryDelay, NodeWork.Removal, partition)
        {
            While = () => IsAhead(partition),
            IsTransient = failure => failure is StorageException,
        }.RunAsync(async () =>
        {
            if (connection.IsServed(partition))
            {
                await ResetIfUnrecordedAsync(partition);
            }

            return IsAhead(partition)
                ? Round.Failed("The node has not applied the deletion yet.")
                : Round.Done;
        });
        node.Catalog.GateOf(partition.App).Release();
        node.Remover.Wake(partition.App);
    }

    /// <summary>
    /// Lowers a generation that the catalog lacks, because the catalog was lost or the data comes from
    /// another cluster. A deletion changes the catalog first, so this method reads the catalog last.
    /// </summary>
    private async Task ResetIfUnrecordedAsync(PartitionId partition)
    {
        var store = new LayoutStore(partition.App, Local, node.Tasks, connection.Stopping);
        var stored = await store.GetRecordAsync(partition.Number, AppGeneration.Key.ToArray());
        var found = await catalog.FindAsync(partition.App, connection.Stopping);
        var recorded = AppGeneration.After(found?.Record.DeletedMicros ?? 0);
        if (stored is { } entry && AppGeneration.Decode(entry.Value.Span) > recorded)
        {
            var commit = LayoutStore.NewCommit();
            LayoutStore.Require(commit, AppGeneration.Key, entry.Number);
            commit.Put(AppGeneration.Key, AppGeneration.Encode(recorded), KeyArea.System);
            await store.CommitAsync(partition.Number, commit);
        }
    }
}
