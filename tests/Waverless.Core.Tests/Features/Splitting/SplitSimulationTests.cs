using Waverless.Cluster.Messages;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Splitting;

[ExpectsLog(Faults.Peers | Faults.Store | Faults.Database)]
public sealed class SplitSimulationTests(ITestOutputHelper output)
{
    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_run_is_exact_under_crashes_moves_repartitioning_and_deployments(
        bool hasDatabase
    ) => SimSeeds.Run(quick: 3, full: 100, seed => Simulate(seed, hasDatabase));

    [FullRunTheory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_map_that_is_not_deterministic_never_has_two_outputs_mixed(
        bool hasDatabase,
        bool isDurable
    ) =>
        SimSeeds.Run(
            quick: 2,
            full: 100,
            seed => Simulate(seed, hasDatabase, isRandom: true, isDurable)
        );

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_run_finishes_in_a_version_that_declares_drain(bool isUpload)
    {
        var sim = new ClusterSim { Depots = true };
        var text = WordCount.Text(lines: 40);
        var versions = new HashSet<int>();
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            if (isUpload)
            {
                await sim.Nodes[1].StartAsync(WordCount.StreamOf(text));
            }
            else
            {
                // The value is split only after the drain has begun.
                await SetPausedAsync(true);
                await sim.Nodes[1].SetAsync("words", "text_a", text);
            }

            var deploying = sim.DeployAsync(sim.Nodes[2], Version(2));
            await sim.Loop.DelayAsync(1);
            await SetPausedAsync(false);
            await deploying;
            await sim.Nodes[1].AssertCountedAsync(await sim.Nodes[1].WaitAsync(), text);
            Assert.Equal([1], versions);
        });

        async Task SetPausedAsync(bool isPaused)
        {
            foreach (var node in sim.Nodes.Values)
            {
                var triggers = node.Node.Triggers;
                await node.Scheduler.Start(async () =>
                    await (isPaused ? triggers.PauseAsync() : triggers.ResumeAsync())
                );
            }
        }

        TestApp Version(int version) =>
            WordCount.Declare(
                new("words") { Drain = TimeSpan.FromSeconds(25) },
                shares: 4 + version,
                before: _ =>
                {
                    versions.Add(version);
                    return sim.Loop.DelayAsync(1);
                }
            );
    }

    [Fact]
    public void Uploads_wait_for_a_worker_that_is_down_and_small_ones_use_all_workers()
    {
        var sim = new ClusterSim();
        WordCount.Declare(sim.App("words"));
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            sim.Crash(3);
            await sim.Loop.DelayAsync(10);
            var names = Enumerable.Range(0, 12).Select(number => $"run{number}").ToList();
            var uploads = names.ConvertAll(name =>
                sim.Nodes[1].StartAsync(WordCount.StreamOf("a b\n"), name)
            );
            await sim.Loop.DelayAsync(10);
            await sim.BootAsync(3);
            await Task.WhenAll(uploads);

            foreach (var name in names)
            {
                await sim.Nodes[1].AssertCountedAsync(await sim.Nodes[1].WaitAsync(name), "a b\n");
            }

            var maps = sim.Attempts.Where(run => run.Function == WordCount.Map);
            Assert.True(maps.DistinctBy(run => run.Node).Count() > 1);
        });
    }

    [DeepRunFact]
    public void A_late_commit_of_a_cancelled_repartitioning_hides_no_keys() =>
        Simulate(1596, hasDatabase: true);

    [DeepRunFact]
    public void The_messages_for_a_part_do_not_grow_with_the_workers()
    {
        var few = CountMessagesPerPart(workers: 10);
        var many = CountMessagesPerPart(workers: 100);

        output.WriteLine(
            $"Messages per part: {few:F1} with 10 workers, {many:F1} with 100 ({many / few:F2}x)"
        );
        Assert.InRange(many / few, 0, 1.2);
    }

    private static void Simulate(
        int seed,
        bool hasDatabase,
        bool isRandom = false,
        bool isDurable = false
    )
    {
        var sim = new ClusterSim(seed, 3, hasDatabase ? loop => new SimDatabase(loop) : null)
        {
            Moves = !hasDatabase,
            Depots = true,
        };
        var random = sim.Loop.Random;
        var text = WordCount.Text(lines: 400, seed);
        var hasDeployed = false;
        var scratch = FaultyScratch.AddTo(sim);
        var lossesLeft = 3;
        var app = new WatchedCount
        {
            IsRandom = isRandom,
            IsDurable = isDurable,
            HasChain = seed % 2 == 1,
            Before = ComputeAsync,
        };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(partitions: 8));
            await sim.Nodes[1].SetAsync("words", "text_stored", text);
            await sim.Nodes[1].StartAsync(WordCount.StreamOf(text), "uploaded");
            for (var round = 0u; round < 6; round++)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(random.Next(2_000)), sim.Loop.Clock);
                await InjectFaultAsync(round);
            }

            var parts = 0;
            foreach (var name in (string[])["stored", "uploaded"])
            {
                var run = await sim.Nodes[1].WaitAsync(name);
                if (hasDeployed && run.State == SplitRunState.Failed && !HasChanged(run))
                {
                    Assert.StartsWith(
                        "The run began in version",
                        run.Error,
                        StringComparison.Ordinal
                    );
                    Assert.Null(await sim.Nodes[1].GetAsync("words", $"count_{name}_0"));
                    await app.ForgetAsync(sim, name);
                    await sim.ConvergedAsync();
                    await sim.Nodes[1].StartAsync(WordCount.StreamOf(text), name);
                    run = await sim.Nodes[1].WaitAsync(name);
                }

                if (HasChanged(run))
                {
                    await app.ForgetAsync(sim, name);
                    continue;
                }

                parts += run.Stages[0].Done;
                await app.AssertExactAsync(sim.Nodes[1], run, text);
                Assert.All(run.Stages, stage => Assert.Equal(stage.Total, stage.Done));
            }

            await app.AssertEffectsOnceAsync(sim, parts);
            await FaultyScratch.AssertNoneLeftAsync(sim);
            Assert.Empty(await sim.Nodes[1].IntermediateKeysAsync());
        });

        async Task InjectFaultAsync(uint round)
        {
            switch (random.Next(4))
            {
                case 0 when !hasDatabase:
                    await sim.JoinAsync(4 + round);
                    break;
                case 1 when !isRandom || seed % 2 == 0:
                    hasDeployed = true;
                    await sim.ConvergedAsync();
                    await sim.DeployAsync(sim.Nodes[1], Version(random.Next(1, 20)));
                    break;
                default:
                    var victim = (uint)random.Next(2, 4);
                    sim.Crash(victim);
                    LoseFiles(scratch[(int)victim - 1]);
                    await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1_000)), sim.Loop.Clock);
                    await sim.BootAsync(victim);
                    break;
            }
        }

        // The number of shares of a run is fixed at its start.
        TestApp Version(int partitions) =>
            app.Declare(new("words"), partitions, shares: random.Next(1, 12));

        Task ComputeAsync(ScriptCall call)
        {
            if (call.Invocation.Function.Name != "map" && random.Next(4) == 0 && lossesLeft-- > 0)
            {
                LoseFiles(scratch[random.Next(scratch.Count)]);
            }

            return Task.Delay(TimeSpan.FromMilliseconds(random.Next(400)), sim.Loop.Clock);
        }

        bool HasChanged(SplitRun run) =>
            isRandom
            && !isDurable
            && run.Error?.Contains("returned other lines", StringComparison.Ordinal) == true;

        void LoseFiles(FaultyScratch files)
        {
            if (random.Next(3) == 0)
            {
                files.DeleteAll();
            }
            else
            {
                files.Damage(random, chance: 0.05);
            }
        }
    }

    private static double CountMessagesPerPart(int workers)
    {
        var sim = new ClusterSim(nodes: workers);
        WordCount.Declare(sim.App("words"), partitions: 256, shares: 16);
        var messages = 0;
        var parts = 0;
        sim.Run(async () =>
        {
            sim.Network.Sent = packet => messages += IsBackground(packet.Kind) ? 0 : 1;
            await sim.Nodes[1].StartAsync(WordCount.StreamOf(WordCount.Text(lines: 1_000)));
            parts = (await sim.Nodes[1].WaitAsync()).Stages[0].Done;
            sim.Network.Sent = null;
        });
        return (double)messages / parts;
    }

    private static bool IsBackground(ushort kind) => kind <= ClusterMessages.MembershipLast;
}
