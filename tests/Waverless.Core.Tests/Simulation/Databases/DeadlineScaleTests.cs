using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Simulation.Clusters;

namespace Waverless.Simulation.Databases;

/// <summary>Nodes with longer deadlines. A node with scale 1 has those of the earlier releases.</summary>
public sealed class DeadlineScaleTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stall_within_the_scaled_deadlines_fails_no_read_and_logs_no_warning(
        bool hasDatabase
    )
    {
        var sim = new ClusterSim(1, 2, hasDatabase ? loop => new(loop) : null)
        {
            ScaleOf = _ => 10,
        };
        sim.Network.SilenceTimeout = new ClusterDeadlines(10).PeerTimeout;
        Run(
            sim,
            async owner =>
            {
                sim.SetHung(owner.Id, true);
                var reads = sim.Nodes.Values.Select(node => node.GetAsync("shop", "k")).ToList();
                await sim.Loop.DelayAsync(7.5);
                sim.SetHung(owner.Id, false);

                foreach (var read in reads)
                {
                    Assert.Equal("old", await read);
                }

                Assert.Equal(owner.Id, sim.OwnerOf("shop"));
            }
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [ExpectsLog(Faults.Database | Faults.Store)]
    public void A_node_without_renewals_fails_reads_after_its_scaled_timeout(int scale)
    {
        var sim = new ClusterSim(1, 1, loop => new(loop)) { ScaleOf = _ => scale };
        Run(
            sim,
            async owner =>
            {
                sim.Database!.CannotRenew.Add(1);
                await sim.Loop.DelayAsync((5 * scale) - 1.5);
                Assert.Null(owner.Node.Cluster!.DataAlert);

                await sim.Loop.DelayAsync(2);
                Assert.NotNull(owner.Node.Cluster!.DataAlert);
                await Assert.ThrowsAsync<StorageException>(() => owner.GetAsync("shop", "k"));
            }
        );
    }

    [Theory]
    [InlineData(1, 10, 1)]
    [InlineData(2, 30, 1)]
    [InlineData(3, 10, 2)]
    [InlineData(4, 1, 3)]
    [ExpectsLog(Faults.Database | Faults.Peers | Faults.Store)]
    public void An_owner_serves_no_stale_read_after_a_node_that_it_never_saw_has_taken_over(
        int seed,
        int ownerScale,
        int otherScale
    )
    {
        var sim = new ClusterSim(seed, 1, loop => new(loop))
        {
            ScaleOf = id => id == 1 ? ownerScale : otherScale,
        };

        Run(
            sim,
            async owner =>
            {
                sim.Database!.CannotRenew.Add(1);
                var other = await sim.JoinAsync(2);
                await sim.UntilAsync(() => other.Node.Cluster!.Owners.IsServed(new("shop", 0)));
                Assert.False(owner.Node.Cluster!.Owners.Lease!.IsValid);
                Assert.True((await other.SetAsync("shop", "k", "new")).IsCommitted);

                var read = owner.GetAsync("shop", "k");
                await sim.Loop.DelayAsync(1);
                sim.Database.CannotRenew.Clear();

                if (ownerScale == 1)
                {
                    await Assert.ThrowsAsync<StorageException>(() => read);
                }
                else
                {
                    Assert.Equal("new", await read);
                }
            }
        );
    }

    [DeepRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(Faults.Database | Faults.Peers | Faults.Store, LogId.NotAdmitted)]
    [ExpectsLog(LogId.DrainTimedOut, LogId.DeploymentFailed, LogId.EventFailed)]
    public void Stored_items_match_the_responses_of_nodes_with_mixed_scales(bool hasDatabase) =>
        SimSeeds.Run(
            quick: 2,
            full: 16,
            seed =>
            {
                var simulation = new LedgerSimulation(
                    seed,
                    hasDatabase
                        ? loop => new(loop) { LostResponses = 0.01, LateOperations = 0.05 }
                        : null
                );
                simulation.Cluster.ScaleOf = id => MixedScale(seed, id);
                simulation.Run();
                Assert.NotEqual(0, simulation.Added);
            }
        );

    [DeepRunFact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void No_data_is_lost_while_shards_move_between_nodes_with_mixed_scales() =>
        SimSeeds.Run(
            quick: 1,
            full: 4,
            seed =>
            {
                var storm = new MoveStorm(seed);
                storm.Sim.ScaleOf = id => MixedScale(seed, id);
                storm.Run();
            }
        );

    private static int MixedScale(int seed, uint node) => 1 << (int)((seed + node) % 3);

    private static void Run(ClusterSim sim, Func<ClusterSimNode, Task> test)
    {
        sim.App("shop");
        sim.Run(async () =>
        {
            await sim.Loop.DelayAsync(10);
            var owner = sim.Nodes[sim.OwnerOf("shop")];
            Assert.True((await owner.SetAsync("shop", "k", "old")).IsCommitted);
            await test(owner);
        });
    }
}
