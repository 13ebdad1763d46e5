using Waverless.Apps;
using Waverless.Cluster.Deployment;
using Waverless.Invocations;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

public sealed class ClusterDeploymentTests
{
    [Fact]
    public void A_version_is_active_on_all_nodes_when_its_deployment_returns()
    {
        var sim = new ClusterSim(nodes: 4) { Depots = true };
        sim.Run(async () =>
        {
            for (var version = 1; version <= 3; version++)
            {
                await sim.DeployAsync(sim.Nodes[(uint)version], Version(version));
                foreach (var node in sim.Nodes.Values)
                {
                    var response = await node.CallAsync("app/tell");
                    Assert.True(response.IsCompleted, response.Error);
                    Assert.Equal("v" + version, response.Text);
                }
            }
        });
    }

    [Fact]
    public void A_version_that_one_node_cannot_run_is_rejected_with_its_reason_and_changes_nothing()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            sim.Unfit = (node, _) => node == 3;
            var refused = await Assert.ThrowsAsync<DeployException>(() =>
                sim.DeployAsync(sim.Nodes[2], Version(2))
            );
            Assert.Contains("node 3: ", refused.Message, StringComparison.Ordinal);
            Assert.Contains("Node 3 cannot run it.", refused.Message, StringComparison.Ordinal);
            foreach (var node in sim.Nodes.Values)
            {
                Assert.Equal("v1", (await node.CallAsync("app/tell")).Text);
            }
        });
    }

    [FullRunFact]
    public void A_version_that_fails_to_start_on_the_deploying_node_is_activated_nowhere()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            sim.StartFails = true;
            // The other nodes prepared the version without starting it. They start it if they
            // deploy it themselves.
            foreach (var node in sim.Nodes.Values)
            {
                var refused = await Assert.ThrowsAsync<AppRejectedException>(() =>
                    sim.DeployAsync(node, Version(2))
                );
                Assert.Equal(AppRejectionCode.StartFailed, refused.Code);
                Assert.Contains($"Node {node.Id} ", refused.Message, StringComparison.Ordinal);
            }

            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(1), OnOf(node)));
            sim.StartFails = false;
            await sim.DeployAsync(sim.Nodes[3], Version(2));
            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(2), OnOf(node)));
        });
    }

    [Fact]
    public void A_node_that_was_down_during_a_deployment_gets_the_version_on_restart()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            sim.Crash(3);
            await sim.DeployAsync(sim.Nodes[2], Version(2));
            var back = await sim.BootAsync(3);
            Assert.Equal("v2", (await back.CallAsync("app/tell")).Text);
        });
    }

    [FullRunFact]
    public void The_most_recent_versions_are_kept_and_available_for_rollback()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            for (var version = 1; version <= 7; version++)
            {
                await sim.DeployAsync(sim.Nodes[1], Version(version));
            }

            var deployer = sim.Nodes[2].Node.Cluster!.Deployer!;
            var kept = await sim.Nodes[2].On(() => deployer.FindAsync("app", default));
            var hashes = Enumerable.Range(3, DeployLimits.VersionsMax).Reverse().Select(HashOf);
            Assert.Equal(hashes, kept!.Versions.Select(version => version.Hash));

            var oldest = kept.Versions[^1].Hash;
            await sim.Nodes[2]
                .Scheduler.Start(() => deployer.RollBackAsync("app", oldest, default));
            Assert.Equal("v3", (await sim.Nodes[3].CallAsync("app/tell")).Text);
            await Assert.ThrowsAsync<DeployException>(() =>
                sim.Nodes[2].Scheduler.Start(() => deployer.RollBackAsync("app", "gone", default))
            );
        });
    }

    [FullRunFact]
    public void The_earlier_version_is_active_on_all_nodes_when_a_rollback_returns()
    {
        var sim = new ClusterSim(nodes: 4) { Depots = true };
        sim.Run(async () =>
        {
            for (var round = 0; round < 3; round++)
            {
                await sim.DeployAsync(sim.Nodes[1], Version(1));
                Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(1), OnOf(node)));
                await sim.DeployAsync(sim.Nodes[2], Version(2));
                Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(2), OnOf(node)));
                var deployer = sim.Nodes[3].Node.Cluster!.Deployer!;
                await sim.Nodes[3]
                    .Scheduler.Start(() => deployer.RollBackAsync("app", HashOf(1), default));
                Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(1), OnOf(node)));
            }
        });
    }

    [Fact]
    public void A_rejected_version_deploys_after_the_cause_is_fixed()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            sim.Unfit = (node, _) => node == 2;
            await Assert.ThrowsAsync<DeployException>(() =>
                sim.DeployAsync(sim.Nodes[1], Version(1))
            );
            sim.Unfit = null;
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(1), OnOf(node)));
        });
    }

    [Fact]
    [ExpectsLog(LogId.DeploymentFailed)]
    public void A_node_whose_disk_was_full_gets_the_version_once_there_is_room()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            sim.Full = node => node == 2;
            await sim.DeployAsync(sim.Nodes[1], Version(2));
            await sim.Loop.DelayAsync(60);
            Assert.Equal(HashOf(1), OnOf(sim.Nodes[2]));
            sim.Full = null;
            await sim.UntilAsync(() => OnOf(sim.Nodes[2]) == HashOf(2));
        });
    }

    [Fact]
    public void An_unexpected_exception_on_a_node_fails_only_the_current_deployment()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            const string Reason = "The folder cannot be written.";
            sim.Unfit = (node, _) =>
                node == 2 ? throw new UnauthorizedAccessException(Reason) : false;
            var refused = await Assert.ThrowsAsync<DeployException>(() =>
                sim.DeployAsync(sim.Nodes[1], Version(2))
            );
            Assert.Contains($"node 2: {Reason}", refused.Message, StringComparison.Ordinal);
            sim.Unfit = null;
            await sim.DeployAsync(sim.Nodes[1], Version(3));
            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(3), OnOf(node)));
        });
    }

    [FullRunFact]
    public void A_long_compilation_does_not_delay_the_deployment_of_another_app()
    {
        var sim = new ClusterSim { Depots = true, CompileSeconds = { [HashOf(1)] = 200 } };
        sim.Run(async () =>
        {
            var slow = sim.DeployAsync(sim.Nodes[1], Version(1));
            await sim.Loop.DelayAsync(5);
            await sim.DeployAsync(
                sim.Nodes[2],
                new TestApp("other").Answers("f", f => f.Rpc(), _ => default)
            );
            Assert.False(slow.IsCompleted);
            Assert.All(
                sim.Nodes.Values,
                node => Assert.True(node.Node.Catalog.Current.Apps.ContainsKey("other"))
            );
            await slow;
            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(1), OnOf(node)));
        });
    }

    [Fact]
    public void A_version_deployed_during_a_long_compilation_replaces_the_compiled_version()
    {
        var sim = new ClusterSim { Depots = true, CompileSeconds = { [HashOf(1)] = 200 } };
        sim.Run(async () =>
        {
            var slow = sim.DeployAsync(sim.Nodes[1], Version(1));
            await sim.Loop.DelayAsync(5);
            await sim.DeployAsync(sim.Nodes[2], Version(2));
            await Assert.ThrowsAsync<DeployException>(() => slow);
            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(2), OnOf(node)));
        });
    }

    [Fact]
    public void A_version_whose_start_fails_after_the_phase_timeout_is_rejected()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            sim.StartFails = true;
            sim.StartSeconds = 2.5 * DeployLimits.PhaseTimeout.TotalSeconds;
            await Assert.ThrowsAsync<AppRejectedException>(() =>
                sim.DeployAsync(sim.Nodes[2], Version(2))
            );
            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(1), OnOf(node)));
        });
    }

    [Fact]
    [ExpectsLog(LogId.SuspicionRefuted)]
    public void Redeploying_after_a_crashed_deployment_checks_again_that_the_version_starts()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            await DieDeployingAsync(sim, 2);
            // All nodes have prepared the version, but only the crashed one has started it.
            await sim.Loop.DelayAsync(10);
            sim.StartFails = true;
            await Assert.ThrowsAsync<AppRejectedException>(() =>
                sim.DeployAsync(sim.Nodes[1], Version(2))
            );
            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(1), OnOf(node)));
            sim.StartFails = false;
            await sim.DeployAsync(sim.Nodes[1], Version(2));
            Assert.All(sim.Nodes.Values, node => Assert.Equal(HashOf(2), OnOf(node)));
        });
    }

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(TestSeed.Value, DeepRun.Choose(1, 3))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Concurrent_deployments_leave_all_nodes_on_the_same_version(int seed)
    {
        var sim = new ClusterSim(seed) { Depots = true };
        sim.Run(async () =>
        {
            var done = new List<int>();
            var all = Enumerable.Range(1, 6).Select(DeployAsync).ToList();
            await Task.WhenAll(all);

            var record = await FindAsync(sim);
            Assert.NotEmpty(done);
            Assert.All(sim.Nodes.Values, node => Assert.Equal(record.Active, OnOf(node)));
            Assert.Contains(record.Active, done.Select(HashOf));

            async Task DeployAsync(int version)
            {
                try
                {
                    var at = sim.Nodes[(uint)(version % 3) + 1];
                    // Two nodes deploy the same version at the same time.
                    await sim.DeployAsync(at, Version((version + 1) / 2));
                    done.Add((version + 1) / 2);
                }
                catch (DeployException later)
                {
                    Assert.Contains("a later deployment", later.Message, StringComparison.Ordinal);
                }
            }
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.SuspicionRefuted)]
    public void The_upload_of_a_crashed_deployment_is_removed_only_after_its_lifetime()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            await DieDeployingAsync(sim, 2);
            await sim.DeployAsync(sim.Nodes[1], Version(3));
            Assert.NotNull(await FetchAsync(sim, 2));

            await sim.Loop.DelayAsync(DeployLimits.UploadLifetime);
            await sim.DeployAsync(sim.Nodes[1], Version(4));
            Assert.Null(await FetchAsync(sim, 2));
            Assert.NotNull(await FetchAsync(sim, 3));
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.SuspicionRefuted)]
    public void The_upload_of_a_crashed_deployment_is_removed_even_if_deployments_are_rare()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            await DieDeployingAsync(sim, 2);
            for (var version = 3; version <= 4; version++)
            {
                await sim.Loop.DelayAsync(DeployLimits.UploadLifetime);
                await sim.DeployAsync(sim.Nodes[1], Version(version));
            }

            Assert.Null(await FetchAsync(sim, 2));
            Assert.NotNull(await FetchAsync(sim, 3));
        });
    }

    [DeepRunFact]
    public void Calls_during_many_deployments_never_fail_or_return_to_an_older_version()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            var deploying = true;
            var calls = 0;
            var traffic = sim
                .Nodes.Values.Select(async node =>
                {
                    var last = 0;
                    while (deploying)
                    {
                        var response = await node.CallAsync("app/tell");
                        Assert.True(response.IsCompleted, response.Error);
                        var version = int.Parse(response.Text[1..]);
                        Assert.True(version >= last, $"{version} after {last}");
                        last = version;
                        calls++;
                        await sim.Loop.DelayAsync(0.005);
                    }
                })
                .ToList();
            for (var version = 2; version <= 50; version++)
            {
                await sim.DeployAsync(sim.Nodes[(uint)(version % 3) + 1], Version(version));
            }

            deploying = false;
            await Task.WhenAll(traffic);
            Assert.True(calls > 100, $"{calls} calls");
        });
    }

    /// <summary>Lets node 2 crash during a deployment, and restarts it.</summary>
    private static async Task DieDeployingAsync(ClusterSim sim, int version)
    {
        // Node 3 is unreachable, so the deployment still waits for it when node 2 crashes.
        sim.Network.Cut([new NodeId(3)], [new NodeId(1), new NodeId(2)]);
        _ = sim.DeployAsync(sim.Nodes[2], Version(version));
        await sim.Loop.DelayAsync(1);
        sim.Crash(2);
        sim.Network.Heal();
        await sim.BootAsync(2);
    }

    private static string HashOf(int version) =>
        Apps.AppPackage.Create(Version(version).Manifest).ContentHash;

    private static string OnOf(ClusterSimNode node) => new SimDepot(null!, node).ActiveHash("app");

    private static Task<byte[]?> FetchAsync(ClusterSim sim, int version)
    {
        var store = sim.Nodes[1].Node.Cluster!.Catalog!.Store;
        return sim.Nodes[1].On(() => store.FetchAsync(HashOf(version), default));
    }

    private static async Task<Waverless.Cluster.Messages.Wire.AppRecord> FindAsync(ClusterSim sim)
    {
        var deployer = sim.Nodes[1].Node.Cluster!.Deployer!;
        return (await sim.Nodes[1].On(() => deployer.FindAsync("app", default)))!;
    }

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public void No_request_sees_two_versions_of_an_app(int seed)
    {
        var sim = new ClusterSim(seed)
        {
            Depots = true,
            Scheduler = new Scheduling.RandomScheduler(new Scheduling.SeededSequence((ulong)seed)),
        };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1, sim));
            var deploying = true;
            var asked = 0;
            var traffic = sim
                .Nodes.Values.Select(async node =>
                {
                    while (deploying)
                    {
                        var response = await node.CallAsync("app/ask");
                        Assert.True(response.IsCompleted, response.Error);
                        var seen = response.Text.Split(' ');
                        Assert.Single(seen.Distinct());
                        asked += seen.Length - 1;
                        await sim.Loop.DelayAsync(0.002);
                    }
                })
                .ToList();
            for (var version = 2; version <= 30; version++)
            {
                await sim.DeployAsync(sim.Nodes[(uint)(version % 3) + 1], Version(version, sim));
            }

            deploying = false;
            await Task.WhenAll(traffic);
            Assert.True(asked > 300, $"{asked} calls");
        });
    }

    /// <summary>
    /// Creates a version that returns its number. The app has keys, and therefore an owner.
    /// </summary>
    private static TestApp Version(int version, ClusterSim? sim = null)
    {
        var app = new TestApp("app");
        var text = System.Text.Encoding.UTF8.GetBytes("v" + version);
        app.Answers(
            "tell",
            f => f.Rpc().Reads("k_{}").Reads("version-" + version),
            _ => ValueTask.FromResult(InvocationResult.Completed(text))
        );
        // This function can run on any node, and takes longer than a switch of versions.
        return app.Answers(
            "ask",
            f => f.Rpc(),
            async call =>
            {
                var seen = new List<string> { "v" + version };
                for (var i = 0; i < 3; i++)
                {
                    await (sim?.Loop.DelayAsync(0.002) ?? Task.CompletedTask);
                    var inner = await call.CallAsync("app/tell");
                    seen.Add(inner.IsCompleted ? inner.Text : inner.Error!);
                }

                return InvocationResult.Completed(
                    System.Text.Encoding.UTF8.GetBytes(string.Join(' ', seen))
                );
            }
        );
    }
}
