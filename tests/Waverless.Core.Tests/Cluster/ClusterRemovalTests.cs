using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Messages.Wire;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Repartitioning;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Cluster;

public sealed class ClusterRemovalTests
{
    private const int Keys = 24;

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Running_calls_commit_and_their_events_and_timers_wait_for_the_next_deployment(
        bool hasDatabase
    )
    {
        var sim = Create(1, hasDatabase);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.DeployAsync(sim.Nodes[1], Shop(sim, 4));
            var running = sim.Nodes[2].CallAsync("shop/slow", "3");
            await sim.Loop.DelayAsync(1);
            var removing = RemoveAsync(sim.Nodes[3], AppDataPolicy.Keep);
            await sim.Loop.DelayAsync(1);
            Assert.Equal(
                InvocationStatus.NotFound,
                (await sim.Nodes[1].CallAsync("shop/slow", "0")).Status
            );
            Assert.True(await removing);
            Assert.Null((await running).Error);

            sim.Attempts.Clear();
            await sim.Loop.DelayAsync(20);
            Assert.Empty(sim.Attempts);
            Assert.Empty(
                (
                    await sim.Nodes[1]
                        .On(() =>
                            sim.Nodes[1]
                                .Node.Cluster!.Metadata.ScanAsync(KvRange.Prefix("package/"))
                                .AsTask()
                        )
                ).Entries
            );

            await sim.DeployAsync(sim.Nodes[2], Shop(sim, 4));
            await sim.Loop.DelayAsync(6);
            Assert.Equal(Keys, sim.Attempts.Count(run => run.Function == "shop/seen"));
            Assert.Contains(sim.Attempts, run => run.Function == "shop/tick");
            await AssertKeysAsync(sim, "slow");
        });
    }

    [Fact]
    [ExpectsLog(LogId.RemovalNotDrained)]
    public void A_call_that_outlasts_the_drain_cannot_write_to_the_next_deployment()
    {
        var sim = Create(1, hasDatabase: false);
        sim.Settings = sim.Settings with { DrainTimeout = TimeSpan.FromSeconds(2) };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Shop(sim, 1));
            var running = sim.Nodes[2].CallAsync("shop/slow", "10");
            await sim.Loop.DelayAsync(1);
            await RemoveAsync(sim.Nodes[3], AppDataPolicy.Delete);
            await sim.DeployAsync(sim.Nodes[1], Shop(sim, 1));
            Assert.False(running.IsCompleted);
            Assert.Contains("was removed", (await running).Error, StringComparison.Ordinal);
            await AssertKeysAsync(sim, null);
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.RemovalNotDrained)]
    public void A_call_that_outlasts_the_drain_cannot_read_the_next_deployment(bool isScan)
    {
        var sim = Create(1, hasDatabase: false);
        sim.Settings = sim.Settings with { DrainTimeout = TimeSpan.FromSeconds(2) };
        var seen = new List<string?>();
        var app = Shop(sim, 1)
            .Function(
                "peek",
                f => f.Rpc().Reads("item_{}"),
                async call =>
                {
                    await sim.Loop.DelayAsync(10);
                    seen.Add(
                        isScan ? (await call.ScanAsync("item_"))[0] : await call.GetAsync("item_0")
                    );
                }
            );
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], app);
            var running = sim.Nodes[2].CallAsync("shop/peek", "");
            await sim.Loop.DelayAsync(1);
            await RemoveAsync(sim.Nodes[3], AppDataPolicy.Delete);
            await FillAsync(sim, 1, "new");
            Assert.Contains("was removed", (await running).Error, StringComparison.Ordinal);
            Assert.Empty(seen);
        });
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void A_deletion_waits_visibly_for_a_node_that_is_down_and_blocks_deployments()
    {
        var sim = Create(1, hasDatabase: false);
        sim.Run(async () =>
        {
            await FillAsync(sim, 8, "old");
            sim.Crash(3);
            await RefusedAsync(
                AppOperationError.RemovalPending,
                RemoveAsync(sim.Nodes[2], AppDataPolicy.Delete)
            );
            Assert.Contains(sim.Nodes[1].Node.Health.Failing, work => work.Kind.Name == "removal");
            await RefusedAsync(
                AppOperationError.RemovalPending,
                sim.DeployAsync(sim.Nodes[1], Shop(sim, 8))
            );

            await sim.BootAsync(3);
            await sim.DeployAsync(sim.Nodes[1], Shop(sim, 8));
            await sim.Loop.DelayAsync(1);
            await AssertKeysAsync(sim, null);
            Assert.Empty(sim.Nodes[1].Node.Health.Failing);
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(Faults.Peers | Faults.Store | Faults.Database)]
    public void A_deletion_removes_all_old_and_no_new_data_when_a_node_fails_in_any_step(
        bool hasDatabase
    ) =>
        SimSeeds.Run(
            quick: 4,
            full: 4,
            seed =>
            {
                var sim = Create(seed, hasDatabase);
                sim.Run(async () =>
                {
                    await FillAsync(sim, 8, "old");
                    var (healthy, isFrozen) = (sim.Nodes[1], sim.Loop.Random.Next(2) == 0);
                    _ = RemoveAsync(sim.Nodes[3], AppDataPolicy.Delete);
                    var step = RemovalStep.Drain + (seed % 4);
                    while (
                        (await RecordAsync(healthy)).Removal is not { } removal
                        || (removal.Step != RemovalStep.Done && removal.Step < step)
                    )
                    {
                        await sim.Loop.DelayAsync(0.001);
                    }

                    await sim.Loop.DelayAsync(sim.Loop.Random.NextDouble() * 0.02);
                    if (isFrozen)
                    {
                        sim.SetHung(3, true);
                    }
                    else
                    {
                        sim.Crash(3);
                    }

                    await sim.Loop.DelayAsync(20);
                    // With a database, the other nodes finish the deletion, and the node returns to new data.
                    if (!hasDatabase)
                    {
                        await ReturnAsync();
                    }

                    await sim.DeployAsync(healthy, Shop(sim, 8));
                    await AssertKeysAsync(sim, null);
                    await WriteAsync(sim, "new");
                    if (hasDatabase)
                    {
                        await ReturnAsync();
                    }

                    await AssertKeysAsync(sim, "new");
                    Assert.All(
                        sim.Nodes.Values,
                        node =>
                            Assert.False(
                                node.Node.Catalog.Current.Apps["shop"].LayoutGate.HoldsWork
                            )
                    );

                    async Task ReturnAsync()
                    {
                        sim.SetHung(3, false);
                        await (isFrozen ? Task.CompletedTask : sim.BootAsync(3));
                        await sim.Loop.DelayAsync(20);
                    }
                });
            }
        );

    [DeepRunTheory]
    [InlineData(AppDataPolicy.Keep)]
    [InlineData(AppDataPolicy.Delete)]
    public void An_app_can_be_removed_in_each_step_of_a_repartitioning(AppDataPolicy data)
    {
        for (var step = LayoutStep.Prepare; step <= LayoutStep.Clean; step++)
        {
            var sim = Create((int)step, hasDatabase: false);
            sim.Run(async () =>
            {
                await FillAsync(sim, 4, "old");
                await sim.DeployAsync(sim.Nodes[1], Shop(sim, 8));
                while (sim.Nodes[1].Node.Layouts.Changes.Any(change => change.Step < step))
                {
                    await sim.Loop.DelayAsync(0.001);
                }

                await RemoveAsync(sim.Nodes[2], data);
                await sim.DeployAsync(sim.Nodes[3], Shop(sim, 2));
                await sim.UntilAsync(() =>
                    sim.Nodes.Values.All(node => !node.Node.Catalog.HasChangingLayouts)
                );
                await AssertKeysAsync(sim, data == AppDataPolicy.Keep ? "old" : null);
                await WriteAsync(sim, "new");
            });
        }
    }

    [FullRunFact]
    public void All_nodes_agree_after_a_concurrent_deployment_and_removal() =>
        SimSeeds.Run(
            quick: 4,
            full: 6,
            seed =>
            {
                var sim = Create(seed, hasDatabase: false);
                sim.Run(async () =>
                {
                    await FillAsync(sim, 1, "old");
                    var deploying = Record.ExceptionAsync(() =>
                        sim.DeployAsync(sim.Nodes[2], Shop(sim, 2))
                    );
                    await sim.Loop.DelayAsync(sim.Loop.Random.NextDouble() * 0.02);
                    await RemoveAsync(sim.Nodes[3], AppDataPolicy.Delete);
                    Assert.True(
                        await deploying is null or DeployException or AppOperationException
                    );
                    await sim.Loop.DelayAsync(1);
                    var active = (await RecordAsync(sim.Nodes[1])).Active;
                    Assert.All(
                        sim.Nodes.Values,
                        node =>
                            Assert.Equal(
                                active,
                                node.Node.Cluster!.Catalog!.Depot.ActiveHash("shop")
                            )
                    );
                    await AssertKeysAsync(sim, null);
                });
            }
        );

    [Fact]
    public void A_removal_changes_nothing_if_another_host_provides_the_app()
    {
        var sim = Create(1, hasDatabase: false);
        sim.OwnApps[3] = [Shop(sim, 1)];
        sim.Run(async () =>
        {
            var node = sim.Nodes[1];
            await FillAsync(sim, 1, "old");
            await RefusedAsync(AppOperationError.BuiltIn, RemoveAsync(node, AppDataPolicy.Delete));
            await AssertKeysAsync(sim, "old");
            Assert.Null((await node.CallAsync("shop/slow", "0")).Error);
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Data_without_an_app_can_be_deleted_on_any_node(bool hasDatabase)
    {
        var sim = Create(1, hasDatabase);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Loop.DelayAsync(3);
            foreach (var node in sim.Nodes.Values)
            {
                Assert.False(await RemoveAsync(node, AppDataPolicy.Delete));
                await WriteAsync(sim, "old");
                Assert.True(await RemoveAsync(node, AppDataPolicy.Delete));
                await sim.Loop.DelayAsync(1);
                await AssertKeysAsync(sim, null);
            }
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Events_without_an_app_can_be_deleted_on_any_node(bool hasDatabase)
    {
        var sim = Create(1, hasDatabase);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Loop.DelayAsync(3);
            foreach (var node in sim.Nodes.Values)
            {
                var commit = new Commit();
                commit.AddEvent(
                    EventCondition.Always,
                    default,
                    null,
                    "on"u8,
                    EventState.Delayed,
                    long.MaxValue >> 20,
                    EventPosition.NormalPriority,
                    new EventRecord { Kind = EventKind.Message }
                );
                await node.On(() =>
                    node.Node.Engine.CommitAsync(new("shop", 0), commit, default).AsTask()
                );

                Assert.True(await RemoveAsync(node, AppDataPolicy.Delete));
                await sim.Loop.DelayAsync(1);
                Assert.False(await RemoveAsync(node, AppDataPolicy.Delete));
            }
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Old_metadata_neither_returns_a_removed_app_nor_deletes_a_later_deployment(
        bool isDeployedAgain
    )
    {
        var sim = Create(1, hasDatabase: false);
        sim.Run(async () =>
        {
            await FillAsync(sim, 4, "old");
            var (node, old) = (sim.Nodes[2], await RecordAsync(sim.Nodes[1]));
            await RemoveAsync(node, AppDataPolicy.Delete);
            if (isDeployedAgain)
            {
                old = await RecordAsync(node);
                old.Removal.Step = RemovalStep.Erase;
                await sim.DeployAsync(node, Shop(sim, 4));
            }

            var restored = await node.On(async () =>
            {
                // The node has restarted, so only its removals tell that the record is old.
                var store = new CatalogStore(node.Node.Store("backup"));
                await store.ReplaceAsync(old, null, default);
                await new CatalogRecovery(
                    store,
                    node.Node.Cluster!.Catalog!.Depot,
                    node.Node.Catalog.Removals,
                    () => false,
                    node.Node.Remover.Delays,
                    NullLogger.Instance
                ).RestoreAsync([old], new Dictionary<string, ulong>(), default);
                return (await store.AllAsync(default))[0];
            });

            Assert.Equal(
                isDeployedAgain ? RemovalPhase.None : RemovalPhase.Kept,
                restored.DataPhase
            );
            Assert.Equal(isDeployedAgain, restored.Active.Length > 0);
        });
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    [ExpectsLog(LogId.RemovalRestored)]
    public void An_app_stays_removed_when_the_metadata_node_starts_from_a_backup()
    {
        var sim = Create(1, hasDatabase: false);
        sim.Run(async () =>
        {
            await FillAsync(sim, 4, "old");
            var (backup, witness) = (sim.CopyDisk(1), sim.Nodes[2]);
            // A copy keeps its incarnation, so only a missing registration shows that the copy is old.
            await witness.On(async () =>
            {
                await witness.Node.Cluster!.Moves!.Follower.RegisterAsync(default);
                return true;
            });
            await RemoveAsync(sim.Nodes[2], AppDataPolicy.Keep);
            sim.Crash(1);
            sim.SetDisk(1, backup);
            await sim.BootAsync(1);
            await sim.Loop.DelayAsync(20);

            Assert.All(sim.Nodes.Values, node => Assert.True(node.Node.Catalog.IsRemoved("shop")));
            await sim.DeployAsync(sim.Nodes[3], Shop(sim, 4));
            await AssertKeysAsync(sim, "old");
        });
    }

    private static ClusterSim Create(int seed, bool hasDatabase) =>
        new(seed, 3, hasDatabase ? loop => new SimDatabase(loop) : null)
        {
            Depots = true,
            Moves = !hasDatabase,
        };

    private static TestApp Shop(ClusterSim sim, int partitions) =>
        new TestApp("shop") { Partitions = partitions }
            .Function(
                "slow",
                f => f.Rpc().Writes("item_{}").Commit(CommitMode.Immediate),
                async call =>
                {
                    await sim.Loop.DelayAsync(int.Parse(call.Text, provider: null));
                    for (var key = 0; key < Keys; key++)
                    {
                        await call.SetAsync($"item_{key}", "slow");
                    }
                }
            )
            .Function("seen", f => f.OnSet("item_{}").Reads("item_{}"), _ => Task.CompletedTask)
            .Function(
                "tick",
                f => f.Timer(FunctionTimer.Every(TimeSpan.FromSeconds(5))),
                _ => Task.CompletedTask
            );

    private static Task<bool> RemoveAsync(ClusterSimNode node, AppDataPolicy data) =>
        node.On(() => node.Node.Cluster!.Catalog!.Removals.RemoveAsync("shop", data, default));

    private static async Task<AppRecord> RecordAsync(ClusterSimNode node) =>
        (await node.On(() => node.Node.Cluster!.Deployer!.FindAsync("shop", default)))!;

    private static async Task RefusedAsync(AppOperationError error, Task change) =>
        Assert.Equal(error, (await Assert.ThrowsAsync<AppOperationException>(() => change)).Error);

    private static async Task FillAsync(ClusterSim sim, int partitions, string value)
    {
        await sim.ConvergedAsync();
        await sim.DeployAsync(sim.Nodes[1], Shop(sim, partitions));
        await sim.Loop.DelayAsync(3);
        await WriteAsync(sim, value);
    }

    private static async Task WriteAsync(ClusterSim sim, string value)
    {
        for (var key = 0; key < Keys; key++)
        {
            Assert.Null((await sim.Nodes[1].SetAsync("shop", $"item_{key}", value)).Reason);
        }
    }

    private static async Task AssertKeysAsync(ClusterSim sim, string? value)
    {
        for (var key = 0; key < Keys; key++)
        {
            Assert.Equal(value, await sim.Nodes[2].GetAsync("shop", $"item_{key}"));
        }
    }
}
