using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Moves;

/// <summary>A move that is delayed does not give shards to a node that has left.</summary>
public sealed class LateMoveTests
{
    private const uint Source = 2;
    private const uint Target = 3;

    [Fact]
    [ExpectsLog(LogId.MoveFailed, LogId.SuspicionRefuted)]
    public void A_node_that_has_left_gets_no_shards_from_an_earlier_move()
    {
        var sim = new ClusterSim(nodes: 2) { Moves = true };
        sim.Run(async () =>
        {
            // The source is suspended when only the change of the map is missing.
            sim.DiesAt = (id, step) =>
            {
                if (id == Source && step == MoveStep.Finished)
                {
                    sim.SetHung(Source, isHung: true);
                }

                return false;
            };
            await sim.JoinAsync(Target);
            await sim.UntilAsync(() => sim.Nodes[Source].IsHung);
            sim.DiesAt = null;
            var cluster = sim.Nodes[1].Node.Cluster!;
            await sim.Nodes[1]
                .Scheduler.Start(() =>
                    cluster.Moves!.Departure.LeaveAsync(new NodeId(Target), default)
                );
            await sim.StopAsync(Target);

            sim.SetHung(Source, isHung: false);
            await sim.Loop.DelayAsync(30);

            Assert.Equal(0, cluster.Owners.Map.ShardCountOf(new NodeId(Target)));
            var owners = sim.Nodes[Source].Node.Cluster!.Owners;
            Assert.DoesNotContain(
                Enumerable.Range(0, owners.Map.Owners.Length),
                shard => owners.Map.Owners[shard] == owners.Self && owners.IsClosed(shard)
            );
        });
    }
}
