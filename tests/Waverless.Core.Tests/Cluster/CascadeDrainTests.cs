using System.Text;
using Waverless.Apps;
using Waverless.Cluster.Deployment;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Cluster;

/// <summary>Deployments that replace a version with <c>drain</c>.</summary>
public sealed class CascadeDrainTests
{
    private const int Steps = 6;

    private readonly List<(string Chain, int Version)> _runs = [];

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_cascade_runs_in_one_version_while_all_kinds_of_work_arrive(bool hasDatabase) =>
        SimSeeds.Run(
            quick: 2,
            full: 10,
            seed => new CascadeDrainTests().Simulate(seed, hasDatabase)
        );

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_message_of_another_app_that_arrives_during_the_switch_runs_in_one_version(
        bool hasDatabase
    )
    {
        var sim = Create(1, hasDatabase);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.DeployAsync(sim.Nodes[1], Chains(sim.Loop, 0, stepSeconds: 0.02));
            await sim.DeployAsync(sim.Nodes[1], Neighbor());
            var deploying = DeployManyAsync();
            var sent = 0;
            for (; !deploying.IsCompleted; sent++)
            {
                Assert.Null((await sim.Nodes[3].CallAsync("neighbor/send", $"sent{sent}")).Error);
                await sim.Loop.DelayAsync(sim.Loop.Random.NextDouble() * 0.3);
            }

            await deploying;
            await sim.Loop.DelayAsync(5);
            Assert.Equal(sent * (Steps + 1), _runs.Count);
            Assert.Equal(sent, _runs.Distinct().Count());
        });

        async Task DeployManyAsync()
        {
            for (var version = 1; version <= 30; version++)
            {
                await sim.DeployAsync(sim.Nodes[2], Chains(sim.Loop, version, stepSeconds: 0.02));
            }
        }
    }

    [Fact]
    public void A_cascade_changes_its_version_without_the_key()
    {
        var sim = Create(1, hasDatabase: false);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.DeployAsync(sim.Nodes[1], Chains(sim.Loop, 1, drainSeconds: 0));
            await sim.Nodes[1].CallAsync("app/begin", "a");
            await sim.DeployAsync(sim.Nodes[2], Chains(sim.Loop, 2));
            await sim.Loop.DelayAsync(10);
            Assert.Equal([1, 2], _runs.Select(run => run.Version).Distinct());
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_timeout_names_the_work_and_continues_the_old_version(bool hasDatabase)
    {
        var sim = Create(1, hasDatabase);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.DeployAsync(
                sim.Nodes[1],
                Chains(sim.Loop, 1, drainSeconds: 2, stepSeconds: 3)
            );
            await sim.Nodes[1].CallAsync("app/begin", "a");
            var deploying = sim.DeployAsync(sim.Nodes[2], Chains(sim.Loop, 2));
            await sim.Loop.DelayAsync(1);
            var held = sim.Nodes[3].CallAsync("app/begin", "b");
            var error = await Assert.ThrowsAsync<AppRejectedException>(() => deploying);
            Assert.Contains("'step' runs", error.Message, StringComparison.Ordinal);
            Assert.Null((await held).Error);
            await sim.Loop.DelayAsync(30);
            Assert.Equal(2 * (Steps + 1), _runs.Count(run => run.Version == 1));
        });
    }

    [Fact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void A_missing_owner_abandons_the_deployment()
    {
        var sim = Create(1, hasDatabase: false);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.DeployAsync(sim.Nodes[1], Chains(sim.Loop, 1));
            sim.Crash(3);
            await sim.Loop.DelayAsync(30);
            var error = await Assert.ThrowsAsync<AppRejectedException>(() =>
                sim.DeployAsync(sim.Nodes[1], Chains(sim.Loop, 2))
            );
            Assert.Contains("has no running owner", error.Message, StringComparison.Ordinal);
        });
    }

    [FullRunTheory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void A_restart_during_the_drain_mixes_no_versions(bool hasDatabase, bool isDeployer)
    {
        var sim = Create(1, hasDatabase);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.DeployAsync(
                sim.Nodes[1],
                Chains(sim.Loop, 1, drainSeconds: 60, stepSeconds: 2)
            );
            await sim.Nodes[1].CallAsync("app/begin", "a");
            var deploying = sim.DeployAsync(sim.Nodes[isDeployer ? 3u : 2u], Chains(sim.Loop, 2));
            await sim.Loop.DelayAsync(3);
            sim.Crash(3);
            await sim.BootAsync(3);
            await (
                isDeployer
                    ? sim.Loop.DelayAsync(60 + ClusterDrains.AbandonDelay.TotalSeconds)
                    : deploying
            );
            Assert.Null((await sim.Nodes[3].CallAsync("app/begin", "b")).Error);
            await sim.Loop.DelayAsync(30);
            Assert.Equal([("a", 1), ("b", isDeployer ? 1 : 2)], _runs.Distinct());
        });
    }

    [Fact]
    public void A_single_node_drains_and_rejects_calls_that_wait_too_long()
    {
        var sim = new Sim();
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            await DeployAsync(Chains(sim.Loop, 1, drainSeconds: 60, stepSeconds: 7));
            await node.CallAsync("app/begin", "a");
            var deploying = DeployAsync(Chains(sim.Loop, 2, drainSeconds: 1));
            await sim.Loop.DelayAsync(1);
            Assert.Equal(
                InvocationStatus.Unavailable,
                (await node.CallAsync("app/begin", "late")).Status
            );
            Assert.Null((await node.CallAsync("app/begin", "b")).Error);
            await deploying;
            await Assert.ThrowsAsync<AppRejectedException>(() => DeployAsync(Chains(sim.Loop, 3)));
            await node.DrainedAsync("app");
            AssertOneVersionEach();
            Assert.Equal([("a", 1), ("b", 2)], _runs.Distinct());

            Task DeployAsync(TestApp app) =>
                node.Node.Deployer.DeployAsync(sim.Runtime.Version(app), default);
        });
    }

    private static ClusterSim Create(int seed, bool hasDatabase) =>
        new(seed, 3, hasDatabase ? loop => new SimDatabase(loop) : null)
        {
            Depots = true,
            Moves = !hasDatabase,
        };

    private static TestApp Neighbor() =>
        new TestApp("neighbor")
            .Function(
                "begin",
                f => f.Rpc(),
                async call => await call.CallAsync("app/begin", call.Text)
            )
            .Function(
                "send",
                f => f.Rpc().Sends("app/begin"),
                async call =>
                    await call.CommitAsync(
                        new KvBatch().Enqueue("app/begin", Encoding.UTF8.GetBytes(call.Text))
                    )
            )
            .With("begin", f => f with { Calls = ["app/begin"] });

    private void Simulate(int seed, bool hasDatabase)
    {
        var sim = Create(seed, hasDatabase);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.DeployAsync(sim.Nodes[1], Chains(sim.Loop, 1, ticks: true));
            await sim.DeployAsync(sim.Nodes[1], Neighbor());
            var calls = new List<Task<InvocationResult>>();
            var writes = new List<Task<CommitResult>>();
            var deploying = Task.CompletedTask;
            var rounds = 0;
            for (; rounds < 20 || !deploying.IsCompleted; rounds++)
            {
                var node = sim.Nodes[(uint)(rounds % 3) + 1];
                calls.Add(node.CallAsync("app/begin", $"call{rounds}"));
                calls.Add(node.CallAsync("neighbor/begin", $"nested{rounds}"));
                writes.Add(node.SetAsync("app", $"step_write{rounds}-0", ""));
                if (rounds == 6 && !hasDatabase && seed % 2 == 0)
                {
                    await sim.JoinAsync(4);
                }

                if (rounds == 5)
                {
                    deploying = sim.DeployAsync(sim.Nodes[2], Chains(sim.Loop, 2));
                }

                await sim.Loop.DelayAsync(0.25);
            }

            await deploying;
            Assert.All(await Task.WhenAll(calls), call => Assert.Null(call.Error));
            Assert.All(await Task.WhenAll(writes), write => Assert.True(write.IsCommitted));
            await sim.Loop.DelayAsync(30);
            AssertOneVersionEach();
            Assert.Equal(
                3 * rounds,
                _runs.Where(run => !run.Chain.StartsWith('t')).DistinctBy(run => run.Chain).Count()
            );
        });
    }

    private void AssertOneVersionEach()
    {
        Assert.Equal([1, 2], _runs.Select(run => run.Version).Distinct());
        foreach (var chain in _runs.GroupBy(run => run.Chain))
        {
            Assert.Single(chain.Distinct());
            Assert.InRange(chain.Count(), Steps, Steps + 1);
        }
    }

    /// <summary>Each step writes the key of the next step, which is usually in another partition.</summary>
    private TestApp Chains(
        SimLoop loop,
        int version,
        int drainSeconds = 20,
        double stepSeconds = 0.3,
        bool ticks = false
    )
    {
        var tick = 0;
        var app = new TestApp("app")
        {
            Partitions = 8,
            Drain = drainSeconds == 0 ? null : TimeSpan.FromSeconds(drainSeconds),
        }
            .Function(
                "begin",
                f => Writer(f.Rpc().OnMessage().Reads($"version-{version}")),
                call => BeginAsync(call, call.Text)
            )
            .Function(
                "step",
                f => Writer(f.OnSet("step_{}")),
                async call =>
                {
                    var parts = call.Text["step_".Length..].Split('-');
                    var next = int.Parse(parts[1], provider: null) + 1;
                    _runs.Add((parts[0], version));
                    await loop.DelayAsync(stepSeconds);
                    if (next < Steps)
                    {
                        await call.SetAsync($"step_{parts[0]}-{next}", "");
                    }
                }
            );
        return ticks
            ? app.Function(
                "tick",
                f => Writer(f.Timer(FunctionTimer.Every(TimeSpan.FromSeconds(1)))),
                call => BeginAsync(call, $"tick{tick++}")
            )
            : app;

        static FunctionBuilder Writer(FunctionBuilder f) =>
            f.Writes("step_{}").Commit(CommitMode.Immediate);

        async Task BeginAsync(ScriptCall call, string chain)
        {
            _runs.Add((chain, version));
            await call.SetAsync($"step_{chain}-0", "");
        }
    }
}
