using Waverless.Apps;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Cluster;

/// <summary>Key triggers that run on every matching node.</summary>
public sealed class EveryNodeTests
{
    [Fact]
    public void Each_change_runs_once_on_each_matching_worker()
    {
        var sim = new ClusterSim(nodes: 4);
        sim.Tag(2, "gpu");
        sim.Tag(4, "gpu");
        Declare(sim, "all");
        Declare(sim, "tagged").On("load", new() { Tags = ["gpu"] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Nodes[1].SetAsync("all", "model_a", "");
            await sim.Nodes[1].SetAsync("tagged", "model_a", "");
            await sim.DrainedAsync();

            Assert.Equal(sim.Workers.Select(node => node.Id.Value), NodesOf("all/load"));
            Assert.Equal([2u, 4u], NodesOf("tagged/load"));
        });

        IEnumerable<uint> NodesOf(string function) =>
            sim.Attempts.Where(run => run.Function == function).Select(run => run.Node).Order();
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public void A_failure_is_retried_only_on_its_node()
    {
        var sim = new ClusterSim();
        sim.App("app")
            .Function(
                "load",
                f => f.OnSet("model_{}").RunsOnEveryNode(),
                _ =>
                    sim.Attempts[^1].Node == 3 && sim.Attempts.Count(run => run.Node == 3) < 3
                        ? throw new IOException("This attempt is meant to fail.")
                        : Task.CompletedTask
            );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Nodes[1].SetAsync("app", "model_a", "");
            await sim.Loop.DelayAsync(60);

            Assert.Equal(3, sim.Attempts.Count(run => run.Node == 3));
            Assert.Equal(1, sim.Attempts.Count(run => run.Node == 2));
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(Faults.Peers | Faults.Store | Faults.Database, LogId.CopyDropped)]
    public void A_worker_that_stays_up_takes_each_change_once_while_others_crash(
        bool hasDatabase
    ) => SimSeeds.Run(quick: 3, full: 30, seed => Simulate(seed, hasDatabase));

    [Theory]
    [InlineData("rpc", "it has no key trigger")]
    [InlineData("messages", "only key events")]
    [InlineData("batch", "Remove 'batch'")]
    [InlineData("value", "Remove 'value: at_event'")]
    public void What_cannot_run_on_every_node_is_rejected(string setting, string reason)
    {
        var app = new TestApp("app").Function(
            "load",
            f => Add(f.RunsOnEveryNode()),
            _ => Task.CompletedTask
        );

        var error = Assert.Throws<AppRejectedException>(() => EveryNodeRules.Check(app.Manifest));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);

        FunctionBuilder Add(FunctionBuilder f) =>
            setting switch
            {
                "rpc" => f.Rpc(),
                "messages" => f.OnSet("a").OnMessage(),
                "batch" => f.OnSet("a").Batch(2, TimeSpan.Zero),
                _ => f.OnSet("a").ValueAtEvent(),
            };
    }

    private static void Simulate(int seed, bool hasDatabase)
    {
        const int Steady = 4;
        var sim = new ClusterSim(seed, Steady, hasDatabase ? loop => new SimDatabase(loop) : null);
        var random = sim.Loop.Random;
        var app = sim.App("app");
        app.Partitions = 8;
        app.Function(
            "load",
            f =>
                f.OnSet("model_{}")
                    .RunsOnEveryNode()
                    .Commit(CommitMode.Atomic)
                    .Reads("model_{}")
                    .Reads("ran_{}_{}")
                    .Writes("ran_{}_{}"),
            async call =>
            {
                var key = $"ran_{call.Text["model_".Length..]}_{sim.Attempts[^1].Node}";
                await sim.Loop.DelayAsync(random.NextDouble());
                await call.SetAsync(key, await call.GetAsync(key) + "x");
            }
        );
        sim.Run(async () =>
        {
            var written = new List<int>();
            for (var model = 0; model < 24; model++)
            {
                await sim.ConvergedAsync();
                var result = await sim.Nodes[Steady].SetAsync("app", $"model_{model}", "");
                written.AddRange(result.IsCommitted ? [model] : []);
                if (model % 6 == 5)
                {
                    var victim = (uint)random.Next(2, Steady);
                    sim.Crash(victim);
                    await sim.Loop.DelayAsync(random.NextDouble() * 8);
                    await sim.BootAsync(victim);
                    await sim.Loop.DelayAsync(hasDatabase ? 30 : 0);
                }
            }

            await sim.Loop.DelayAsync(90);
            Assert.InRange(written.Count, 18, 24);
            foreach (var model in written)
            {
                Assert.Equal("x", await sim.Nodes[1].GetAsync("app", $"ran_{model}_{Steady}"));
                Assert.True(await sim.Nodes[1].GetAsync("app", $"ran_{model}_3") is null or "x");
            }
        });
    }

    private static TestApp Declare(ClusterSim sim, string app) =>
        sim.App(app)
            .Function("load", f => f.OnSet("model_{}").RunsOnEveryNode(), _ => Task.CompletedTask);
}
