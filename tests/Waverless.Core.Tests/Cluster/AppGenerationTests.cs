using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Cluster;

/// <summary>A node that has missed a deletion cannot use the data of the next app with that name.</summary>
[ExpectsLog(Faults.Peers | Faults.Store | Faults.Database)]
public sealed class AppGenerationTests
{
    private const int Keys = 12;

    [DeepRunTheory]
    [InlineData(false, 1)]
    [InlineData(false, 4)]
    [InlineData(true, 1)]
    [InlineData(true, 4)]
    public void A_node_that_was_paused_during_a_deletion_neither_reads_nor_writes(
        bool hasDatabase,
        int partitions
    )
    {
        var sim = Create(hasDatabase);
        if (!hasDatabase)
        {
            // A deletion waits for each node that stores data.
            sim.SetRoles(3, NodeRoles.Master);
        }

        sim.Run(async () =>
        {
            await sim.Loop.DelayAsync(5);
            await sim.DeployAsync(sim.Nodes[1], Shop(partitions));
            await sim.Loop.DelayAsync(3);
            var (healthy, paused) = (sim.Nodes[1], sim.Nodes[3]);
            sim.SetHung(3, true);
            await sim.Loop.DelayAsync(20);
            await DeleteAsync(healthy);
            await sim.DeployAsync(healthy, Shop(partitions));
            await WriteAsync(healthy);

            // The node cannot apply the removal, but serves calls and receives partitions.
            sim.Full = id => id == 3;
            sim.SetHung(3, false);
            for (var round = 0; round < 2; round++)
            {
                for (var key = 0; key < Keys; key++)
                {
                    Assert.False((await paused.CallAsync("shop/put", $"item_{key}")).IsCompleted);
                    Assert.False((await paused.CallAsync("shop/list", "")).IsCompleted);
                    await Assert.ThrowsAsync<StorageException>(() =>
                        paused.GetAsync("shop", $"item_{key}")
                    );
                    Assert.False((await paused.SetAsync("shop", $"item_{key}", "old")).IsCommitted);
                }

                await sim.Loop.DelayAsync(10);
            }

            sim.Attempts.Clear();
            await WriteAsync(healthy);
            await sim.Loop.DelayAsync(1);
            Assert.DoesNotContain(sim.Attempts, run => run.Node == 3);

            sim.Full = null;
            await sim.UntilAsync(() =>
                paused.Node.Catalog.GenerationOf("shop") > AppGeneration.First
            );
            await sim.Loop.DelayAsync(1);
            Assert.Equal(Keys, sim.Attempts.Count(run => run.Function == "shop/seen"));
            for (var key = 0; key < Keys; key++)
            {
                Assert.Equal("new", await paused.GetAsync("shop", $"item_{key}"));
            }
        });
    }

    [FullRunFact]
    public void Partitions_accept_all_nodes_after_the_catalog_has_lost_a_deletion()
    {
        var sim = Create(hasDatabase: false);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var node = sim.Nodes[1];
            await sim.DeployAsync(node, Shop(4));
            await sim.Loop.DelayAsync(3);
            await DeleteAsync(node);
            await sim.DeployAsync(node, Shop(4));
            await node.On(async () =>
            {
                var store = node.Node.Cluster!.Catalog!.Store;
                var (record, number) = (await store.FindAsync("shop", default))!.Value;
                record.DeletedMicros = 0;
                return await store.ReplaceAsync(record, number, default);
            });
            await sim.Loop.DelayAsync(2);
            await WriteAsync(sim.Nodes[2]);
        });
    }

    private static ClusterSim Create(bool hasDatabase) =>
        new(1, 3, hasDatabase ? loop => new SimDatabase(loop) : null)
        {
            Depots = true,
            Moves = !hasDatabase,
        };

    private static TestApp Shop(int partitions) =>
        new TestApp("shop") { Partitions = partitions }
            .Function(
                "put",
                f => f.Rpc().Writes("item_{}").Commit(CommitMode.Immediate),
                call => call.SetAsync(call.Text, "old")
            )
            .Function("list", f => f.Rpc().Reads("item_{}"), call => call.ScanAsync("item_"))
            .Function("seen", f => f.OnSet("item_{}"), _ => Task.CompletedTask);

    private static Task<bool> DeleteAsync(ClusterSimNode node) =>
        node.On(() =>
            node.Node.Cluster!.Catalog!.Removals.RemoveAsync("shop", AppDataPolicy.Delete, default)
        );

    private static async Task WriteAsync(ClusterSimNode node)
    {
        for (var key = 0; key < Keys; key++)
        {
            Assert.Null((await node.SetAsync("shop", $"item_{key}", "new")).Reason);
        }
    }
}
