using Waverless.Messaging.Memory;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Repeatable requests succeed even if a connection breaks for a moment.</summary>
public sealed class BrokenConnectionTests
{
    [Fact]
    public void A_remote_read_succeeds_despite_connection_resets()
    {
        var sim = new ClusterSim();
        sim.App("app").Function("f", f => f.Reads("k").Writes("k"), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            var home = sim.OwnerOf("app");
            var other = sim.Other(home);
            await other.SetAsync("app", "k", "1");
            sim.Network.Faults = new LinkFaults { MinDelay = TimeSpan.FromMilliseconds(20) };
            var reading = other.GetAsync("app", "k");
            for (var i = 0; i < 3; i++)
            {
                await sim.Loop.DelayAsync(0.03);
                Assert.False(reading.IsCompleted);
                sim.Network.Reset(new NodeId(home), new NodeId(other.Id));
            }

            Assert.Equal("1", await reading);
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_leaves_the_cluster_despite_constant_connection_resets(int seed)
    {
        var sim = new ClusterSim(seed, nodes: 4) { Moves = true };
        sim.App("app").Function("f", f => f.Reads("k").Writes("k"), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var hasLeft = false;
            _ = Resets.RunAsync(sim, 0.05, () => !hasLeft);
            await sim.Nodes[2]
                .On(async () =>
                {
                    var departure = sim.Nodes[2].Node.Cluster!.Moves!.Departure;
                    await departure.LeaveAsync(new NodeId(3), CancellationToken.None);
                    return true;
                });
            hasLeft = true;
            Assert.Equal(0, sim.Nodes[2].Node.Cluster!.Owners.Map.ShardCountOf(new NodeId(3)));
        });
    }
}
