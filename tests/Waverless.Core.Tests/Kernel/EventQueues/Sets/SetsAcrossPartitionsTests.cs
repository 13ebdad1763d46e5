using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Events;

/// <summary>Sets whose keys are in different partitions and on different nodes.</summary>
[ExpectsLog(Faults.Peers | Faults.Store | Faults.Database)]
public sealed class SetsAcrossPartitionsTests
{
    private const int Jobs = 3;
    private const int Parts = 12;

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_completion_takes_effect_once_under_crashes_moves_and_repartitioning(
        bool hasDatabase
    ) => SimSeeds.Run(quick: 3, full: 30, seed => Simulate(seed, hasDatabase));

    [Fact]
    public void Keys_from_before_the_deployment_count_and_expired_keys_do_not()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            var node = sim.Nodes[1];
            await sim.DeployAsync(node, App(partitions: 8, hasTrigger: false));
            await node.SetAsync("app", "part_a_0", "");
            await node.SetAsync("app", "part_a_1", "");
            await sim.DeployAsync(node, App(partitions: 8));
            var expiring = new KvBatch().Set("part_a_2", ""u8, TimeSpan.FromSeconds(5));
            await node.On(() => node.Store("app").CommitAsync(expiring).AsTask());
            await sim.Loop.DelayAsync(6);
            await node.SetAsync("app", "count_a", "3");
            await sim.Loop.DelayAsync(3);
            Assert.Null(await node.GetAsync("app", "ran_a"));

            await node.SetAsync("app", "part_a_3", "");
            await sim.Loop.DelayAsync(3);
            Assert.Equal("3;", await node.GetAsync("app", "ran_a"));
        });
    }

    [Fact]
    public void Changes_that_are_counted_late_start_one_run_for_the_present_keys()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            var node = sim.Nodes[1];
            await sim.DeployAsync(node, App(partitions: 8));
            await WriteAsync(sim, KeysOf("a"), isPut: true);
            await sim.Loop.DelayAsync(10);

            // Each partition then delivers its deletions together with the writes that follow them.
            await SetPausedAsync(true);
            await WriteAsync(sim, KeysOf("a"), isPut: false);
            await WriteAsync(sim, KeysOf("a"), isPut: true);
            await SetPausedAsync(false);
            await sim.Loop.DelayAsync(10);
            Assert.Equal($"{Parts};{Parts};", await node.GetAsync("app", "ran_a"));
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
    }

    private static void Simulate(int seed, bool hasDatabase)
    {
        var sim = new ClusterSim(seed, 3, hasDatabase ? loop => new SimDatabase(loop) : null)
        {
            Moves = !hasDatabase,
            Depots = true,
        };
        var random = sim.Loop.Random;
        var jobs = Enumerable.Range(0, Jobs).Select(job => $"job{job}").ToList();
        var keys = jobs.SelectMany(KeysOf).ToArray();
        var joined = 3u;
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], App(partitions: 8));
            for (var round = 1; round <= 2; round++)
            {
                random.Shuffle(keys);
                foreach (var some in keys.Chunk(10))
                {
                    await Task.WhenAll(WriteAsync(sim, some, isPut: true), InjectFaultAsync());
                }

                await sim.Loop.DelayAsync(40);

                // Overwrites start nothing.
                await WriteAsync(sim, keys[..10], isPut: true);
                await sim.Loop.DelayAsync(5);
                foreach (var job in jobs)
                {
                    Assert.Equal(
                        string.Concat(Enumerable.Repeat($"{Parts};", round)),
                        await sim.Nodes[1].GetAsync("app", $"ran_{job}")
                    );
                }

                await WriteAsync(sim, keys, isPut: false);
            }

            await sim.Loop.DelayAsync(20);
            await AssertNoRecordsAsync(sim.Nodes[1]);
        });

        async Task InjectFaultAsync()
        {
            await sim.Loop.DelayAsync(random.NextDouble() * 0.02);
            switch (random.Next(4))
            {
                case 0 when !hasDatabase:
                    await sim.JoinAsync(++joined);
                    break;
                case 1:
                    await sim.ConvergedAsync();
                    await sim.DeployAsync(sim.Nodes[1], App(random.Next(1, 20)));
                    break;
                default:
                    var victim = (uint)random.Next(2, 4);
                    sim.Crash(victim);
                    await sim.Loop.DelayAsync(random.NextDouble());
                    await sim.BootAsync(victim);
                    break;
            }
        }
    }

    private static string[] KeysOf(string job) =>
        [$"count_{job}", .. Enumerable.Range(0, Parts).Select(part => $"part_{job}_{part}")];

    private static async Task WriteAsync(ClusterSim sim, string[] keys, bool isPut)
    {
        var node = sim.Nodes[1];
        foreach (var key in keys)
        {
            var batch = isPut ? new KvBatch().Set(key, "12"u8) : new KvBatch().Delete(key);
            while (!await TryCommitAsync(batch))
            {
                await sim.Loop.DelayAsync(0.2);
            }
        }

        async Task<bool> TryCommitAsync(KvBatch batch)
        {
            try
            {
                var result = await node.On(() => node.Store("app").CommitAsync(batch).AsTask());
                return result.IsCommitted;
            }
            catch (StorageException)
            {
                return false;
            }
        }
    }

    private static async Task AssertNoRecordsAsync(ClusterSimNode node)
    {
        var layout = node.Node.Catalog.Current.Apps["app"].Partitions;
        for (var partition = 0; partition < layout.Count; partition++)
        {
            var id = layout.IdOf(partition);
            var records = KvRange.Prefix("workflow-set/");
            var page = await node.On(() =>
                node.Node.Engine.ScanAsync(id, records, ReadOptions.System, default).AsTask()
            );
            Assert.Empty(page.Entries);
        }
    }

    private static TestApp App(int partitions, bool hasTrigger = true)
    {
        var app = new TestApp("app");
        app.Function(
            "gather",
            f =>
                (
                    hasTrigger
                        ? f.OnAllParts("part_{}_{}", "count_{}").KeysAcrossPartitions()
                        : f.Rpc().Reads("part_{}_{}").Reads("count_{}")
                )
                    .Commit(CommitMode.Atomic)
                    .Reads("ran_{}")
                    .Writes("ran_{}"),
            async call =>
            {
                var job = call.Text["count_".Length..];
                var found = 0;
                for (var part = 0; part < Parts; part++)
                {
                    found += await call.GetAsync($"part_{job}_{part}") is null ? 0 : 1;
                }

                await call.SetAsync($"ran_{job}", $"{await call.GetAsync($"ran_{job}")}{found};");
            }
        );
        app.Partitions = partitions;
        return app.With("gather", f => f with { Kvs = [.. f.Kvs.Select(ByLastPlaceholder)] });

        static KeyPatternGrant ByLastPlaceholder(KeyPatternGrant grant) =>
            grant with
            {
                PartitionPlaceholder = grant.Pattern.PlaceholderCount - 1,
            };
    }
}
