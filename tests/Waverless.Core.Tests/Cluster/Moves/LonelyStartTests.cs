using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Moves;

/// <summary>A node that starts while the cluster's metadata is unreachable.</summary>
public sealed class LonelyStartTests
{
    private const int Apps = 40;

    [FullRunFact]
    [ExpectsLog(LogId.MapUnreachable, LogId.NodesAwaited)]
    public void A_node_with_many_apps_starts_promptly_without_metadata_and_serves_them_later()
    {
        var sim = new ClusterSim { Moves = true };
        for (var i = 0; i < Apps; i++)
        {
            sim.App("app-" + i).Function("tick", null, static _ => Task.CompletedTask);
        }

        sim.Loop.Run(
            async () =>
            {
                await Task.WhenAll(sim.BootAsync(1), sim.BootAsync(2));

                // The node's disk does not contain its partitions, and it cannot read the metadata.
                sim.Network.Cut([new NodeId(1)], [new NodeId(3)]);
                var began = sim.Loop.Clock.GetUtcNow();
                var node = await sim.BootAsync(3);
                var took = sim.Loop.Clock.GetUtcNow() - began;
                Assert.InRange(took, default, TimeSpan.FromSeconds(30));

                sim.Network.Heal();
                for (var i = 0; i < Apps; i++)
                {
                    Assert.True((await node.SetAsync("app-" + i, "key", "value")).IsCommitted);
                }
            },
            TimeSpan.FromHours(1)
        );
    }
}
