using Waverless.Apps;
using Waverless.Cluster.Deployment;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Writes to a partition of another node during deployments and failures.</summary>
public sealed class RemoteWriteTests
{
    [FullRunTheory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Writes_succeed_and_trigger_once_while_versions_are_deployed(int seed)
    {
        var sim = new ClusterSim(seed) { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            var isDeploying = true;
            var written = new List<string>();
            var writers = sim.Nodes.Values.Select(WriteAsync).ToList();
            for (var version = 2; version <= 8; version++)
            {
                await sim.DeployAsync(sim.Nodes[(uint)(version % 3) + 1], Version(version));
            }

            isDeploying = false;
            await Task.WhenAll(writers.ToArray());
            await sim.UntilAsync(() =>
                sim.Nodes.Values.All(one => one.Node.Backlog.Of("app") == 0)
            );
            foreach (var id in written)
            {
                Assert.Equal("x", await sim.Nodes[1].GetAsync("app", "seen_" + id));
            }

            async Task WriteAsync(ClusterSimNode node)
            {
                for (var number = 0; isDeploying; number++)
                {
                    var id = $"n{node.Id}x{number}";
                    var result = await node.SetAsync("app", "row_" + id, "v");
                    Assert.True(result.IsCommitted, result.Reason);
                    written.Add(id);
                    await Task.Delay(TimeSpan.FromMilliseconds(1), sim.Loop.Clock);
                }
            }
        });
    }

    [Fact]
    public void A_write_of_a_node_that_is_behind_triggers_the_functions_of_the_new_version()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1, isTriggered: false));
            var late = sim.Other(sim.OwnerOf("app"));
            await ActivateAsync(sim.Nodes[sim.OwnerOf("app")], Version(2));

            var writing = late.SetAsync("app", "row", "v");
            await Task.Delay(TimeSpan.FromSeconds(10), sim.Loop.Clock);
            Assert.False(writing.IsCompleted);
            await ActivateAsync(late, Version(2));

            Assert.True((await writing).IsCommitted);
            await sim.UntilAsync(() => sim.Attempts.Exists(one => one.Function == "app/single"));
        });
    }

    [Fact]
    public void A_write_is_rejected_if_the_versions_differ_for_a_whole_phase()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            await ActivateAsync(sim.Nodes[sim.OwnerOf("app")], Version(2));
            var began = sim.Loop.Clock.GetUtcNow();

            var result = await sim.Other(sim.OwnerOf("app")).SetAsync("app", "row", "v");

            Assert.Equal(CommitRejection.Unavailable, result.Rejection);
            Assert.True(sim.Loop.Clock.GetUtcNow() - began >= DeployLimits.PhaseTimeout);
        });
    }

    [Fact]
    public void A_function_whose_write_is_lost_with_the_owner_fails_with_node_lost()
    {
        var sim = new ClusterSim();
        var app = sim.App("app");
        var owner = sim.OwnerOf("app");
        var other = (owner % 3) + 1;
        app.Function(
                "write",
                f => f.Writes("row").Commit(CommitMode.Immediate),
                async call =>
                {
                    await call.SetAsync("row", "first");
                    sim.SetHung(owner, true);
                    await call.SetAsync("row", "second");
                }
            )
            .On("write", new() { NodeIds = [(int)other] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var result = await sim.Nodes[other].CallAsync("app/write");
            Assert.Equal(InvocationStatus.NodeLost, result.Status);
        });
    }

    /// <summary>Activates a version on one node only.</summary>
    private static Task ActivateAsync(ClusterSimNode node, TestApp app) =>
        node.Scheduler.Start(() =>
            node.Node.Deployer.DeployAsync(node.Runtime.Version(app), default)
        );

    private static TestApp Version(int version, bool isTriggered = true)
    {
        var app = new TestApp("app") { Partitions = 8 }.Function(
            "see",
            f =>
                f.OnSet("row_{}")
                    .Reads("row_{}")
                    .Reads("seen_{}")
                    .Writes("seen_{}")
                    .Reads("version-" + version),
            async call =>
            {
                var key = call.Text.Replace("row", "seen", StringComparison.Ordinal);
                await call.SetAsync(key, await call.GetAsync(key) + "x");
            }
        );
        return isTriggered
            ? app.Function("single", f => f.OnSet("row"), _ => Task.CompletedTask)
            : app;
    }
}
