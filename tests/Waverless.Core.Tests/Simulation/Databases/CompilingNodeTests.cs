using Waverless.Simulation.Clusters;

namespace Waverless.Simulation.Databases;

public sealed class CompilingNodeTests
{
    [Fact]
    public void A_new_node_takes_partitions_only_after_it_has_compiled_the_uploaded_apps()
    {
        var sim = new ClusterSim(nodes: 1, createDatabase: loop => new SimDatabase(loop))
        {
            Depots = true,
        };
        var apps = Enumerable.Range(0, 8).Select(number => $"app{number}").ToList();
        sim.Run(async () =>
        {
            foreach (var app in apps)
            {
                await sim.DeployAsync(
                    sim.Nodes[1],
                    new TestApp(app).Answers("f", f => f.Rpc(), _ => default)
                );
            }

            sim.PrepareRuntime = (runtime, _) => runtime.Compile = () => sim.Loop.DelayAsync(12);
            var joining = sim.JoinAsync(2);
            await sim.Loop.DelayAsync(90);
            Assert.False(joining.IsCompleted);
            Assert.All(apps, app => Assert.Equal(1u, sim.OwnerOf(app)));

            Assert.Equal(apps, (await joining).Node.Catalog.Current.Apps.Keys.Order());
            await sim.UntilAsync(() => apps.Exists(app => sim.OwnerOf(app) == 2));
        });
    }

    [FullRunFact]
    public void A_new_node_stops_waiting_for_a_compilation_after_ten_minutes()
    {
        var sim = new ClusterSim(nodes: 1, createDatabase: loop => new SimDatabase(loop))
        {
            Depots = true,
        };
        sim.Run(async () =>
        {
            await sim.DeployAsync(
                sim.Nodes[1],
                new TestApp("app").Answers("f", f => f.Rpc(), _ => default)
            );
            sim.PrepareRuntime = (runtime, _) => runtime.Compile = () => sim.Loop.DelayAsync(660);

            var joining = sim.JoinAsync(2);
            await sim.Loop.DelayAsync(590);
            Assert.False(joining.IsCompleted);

            var catalog = (await joining).Node.Catalog;
            Assert.Empty(catalog.Current.Apps);
            await sim.UntilAsync(() => catalog.Current.Apps.ContainsKey("app"));
        });
    }
}
