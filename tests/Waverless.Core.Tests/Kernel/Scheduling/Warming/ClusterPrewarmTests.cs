using Waverless.Apps;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Scheduling.Warming;

public sealed class ClusterPrewarmTests
{
    [FullRunTheory]
    [InlineData("ann", true)]
    [InlineData("bob", true)]
    [InlineData("eve", true)]
    [InlineData("ann", false)]
    [InlineData("eve", false)]
    public void Each_hop_is_warmed_only_on_the_owner_of_its_partition(string key, bool isSameKey)
    {
        var sim = new ClusterSim();
        var apps = Install(sim);
        for (var i = 0; i < 4; i++)
        {
            var app = sim.App($"a{i}");
            app.Partitions = 16;
            apps.Step(app, i < 3 ? $"a{i + 1}" : null, options: new() { PartitionKey = key });
        }

        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var own = isSameKey ? key : "other";
            if (!isSameKey)
            {
                await sim.Nodes[1].CallAsync("a0/run", partition: own);
                await sim.Loop.DelayAsync(100);
                apps.Cold.Clear();
                apps.Warmed.Clear();
            }

            await sim.Nodes[1].CallAsync("a0/run", partition: own);
            Assert.Contains(apps.Running, one => one.App == "a3");
            await sim.Loop.DelayAsync(5);
            var partition = new KeyPartitioner(16, []).PartitionOfValue(key);
            Assert.Equal(["a0"], apps.Cold);
            Assert.All(apps.Warmed, one => Assert.Equal(sim.OwnerOf(one.App, partition), one.Node));
        });
    }

    [Fact]
    public void A_timer_with_an_affinity_is_warmed_on_the_allowed_node()
    {
        var sim = new ClusterSim();
        var apps = Install(sim);
        var allowed = (sim.OwnerOf("a") % 3) + 1;
        sim.Tag(allowed, "gpu");
        sim.App("a")
            .Function("run", f => f.Timer("30s").Affinity(["gpu"]), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            await sim.UntilAsync(() => apps.Ran.Count == 2);
            Assert.Empty(apps.Cold);
            Assert.All(apps.Warmed, one => Assert.Equal(allowed, one.Node));
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.RemovingNode)]
    public void A_timer_is_warmed_on_the_node_that_has_taken_over()
    {
        var sim = new ClusterSim(1, 2, loop => new SimDatabase(loop));
        var apps = Install(sim);
        sim.App("a").Function("run", f => f.Timer("60s"), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            await sim.UntilAsync(() => apps.Ran.Count == 1);
            await sim.Loop.DelayAsync(5);
            var former = apps.Warmed[^1].Node;
            sim.Crash(former);
            await sim.UntilAsync(() => apps.Ran.Count == 2);
            Assert.Empty(apps.Cold);
            Assert.NotEqual(former, apps.Warmed[^1].Node);
        });
    }

    private static WarmSim Install(ClusterSim sim)
    {
        var apps = new WarmSim(sim.Loop);
        apps.Traits = apps.Traits with { IdleTimeout = TimeSpan.FromSeconds(1) };
        sim.PrepareRuntime = apps.Install;
        return apps;
    }
}
