using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Repartitioning;

[ExpectsLog(
    Faults.Functions | Faults.Database | Faults.Peers | Faults.Store,
    LogId.DebounceKeyChanged
)]
public sealed class RepartitionClusterTests
{
    [Fact]
    public void A_change_to_fewer_partitions_ends_although_another_host_lacks_the_app()
    {
        var (sim, partitions) = (new ClusterSim(1, 2, loop => new SimDatabase(loop)), 16);
        sim.Functions = node =>
            node.Id == 1
                ? TenantApp.Create(partitions, sim.Loop.Clock, sim.Violations)
                : new([], _ => 1);
        sim.Run(async () =>
        {
            await SettleAsync();
            for (var tenant = 0; tenant < 16; tenant++)
            {
                await sim.Nodes[1].SetAsync("shop", $"last_t{tenant}_0", "x");
            }

            partitions = 2;
            await sim.LeaveAsync(1);
            await sim.BootAsync(1);

            await SettleAsync();
            for (var tenant = 0; tenant < 16; tenant++)
            {
                Assert.Equal("x", await sim.Nodes[1].GetAsync("shop", $"last_t{tenant}_0"));
            }
        });

        async Task SettleAsync() =>
            Assert.True(
                await sim.Loop.UntilAsync(
                    () =>
                        sim.Nodes[1].Node.Catalog.Current.Apps["shop"]
                            is { LayoutGate.IsChanging: false } app
                        && app.Partitions.Count == partitions,
                    TimeSpan.FromMinutes(1)
                ),
                $"The app did not get {partitions} partitions."
            );
    }

    [FullRunTheory]
    [InlineData(null)]
    [InlineData("t1")]
    public void Paused_work_moves_to_other_partitions_and_runs_after_the_resume(string? key)
    {
        var (sim, partitions) = (new ClusterSim(1, 1, loop => new SimDatabase(loop)), 16);
        sim.Functions = _ => TenantApp.Create(partitions, sim.Loop.Clock, sim.Violations);
        sim.Run(async () =>
        {
            await PauseAsync(true);
            Assert.True(
                (
                    await sim.Nodes[1]
                        .CallAsync("shop/add", new TenantApp.Order("t1", 0, true).Json())
                ).IsCompleted
            );
            await sim.Loop.DelayAsync(60);

            partitions = 2;
            await sim.LeaveAsync(1);
            await sim.BootAsync(1);
            await sim.Loop.DelayAsync(60);
            var app = sim.Nodes[1].Node.Catalog.Current.Apps["shop"];
            Assert.Equal((2, false), (app.Partitions.Count, app.LayoutGate.IsChanging));
            await AssertCountsAsync(null);

            await PauseAsync(false);
            await sim.Loop.DelayAsync(60);
            await AssertCountsAsync("1");
        });

        Task PauseAsync(bool isPaused) =>
            sim.Nodes[1]
                .On(() =>
                    sim.Nodes[1]
                        .Node.RuleStore.ChangeAsync(
                            new("shop", null, key),
                            _ => new(isPaused, null, null),
                            default
                        )
                );

        async Task AssertCountsAsync(string? count)
        {
            foreach (var kind in TenantApp.Kinds.Skip(1))
            {
                Assert.Equal(
                    (kind, count),
                    (kind, await sim.Nodes[1].GetAsync("shop", $"count_t1_{kind}"))
                );
            }
        }
    }

    [DeepRunFact]
    public void All_work_takes_effect_once_and_in_order_when_hosts_fail_during_repartitionings() =>
        SimSeeds.Run(
            quick: 1,
            full: 2,
            seed => new RepartitionSimulation(seed, hasDatabase: true).Run()
        );

    [DeepRunFact]
    public void All_work_follows_its_key_when_a_single_node_restarts_with_other_layouts() =>
        SimSeeds.Run(
            quick: 2,
            full: 8,
            seed => new RepartitionSimulation(seed, hasDatabase: false).Run()
        );
}
