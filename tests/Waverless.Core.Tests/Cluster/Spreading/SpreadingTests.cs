using Waverless.Cluster.Messages;
using Waverless.Kv;
using Waverless.Scheduling;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Spreading;

/// <summary>Each node has one processor, so its number of events is the time that they take.</summary>
public sealed class SpreadingTests
{
    [Theory]
    [InlineData(2, 0.05, null, 256)]
    [InlineData(2, 3, null, 256)]
    [InlineData(2, 0.2, null, 2)]
    [InlineData(2, 0.2, null, 1)]
    [InlineData(2, 0.2, "random", 256)]
    [InlineData(6, 0.5, null, 256)]
    public void A_backlog_of_computing_events_uses_all_workers_evenly(
        int nodes,
        double seconds,
        string? scheduler,
        int concurrency
    )
    {
        var sim = Cluster(nodes, call => SimProcessor.ComputeAsync(call, seconds));
        sim.Apps[0].Scheduler = scheduler;
        sim.Apps[0].Limits = sim.Apps[0].Limits with { Concurrency = concurrency };
        sim.Run(async () =>
        {
            await MapAsync(sim, 96);

            Assert.Equal(96, sim.Attempts.Count);
            Assert.All(CountsOf(sim), count => Assert.InRange(count, 80 / nodes, 112 / nodes));
            Assert.InRange(sim.Other(sim.OwnerOf("text")).Processor.Peak, 1, 2);
        });
    }

    [FullRunTheory]
    [InlineData(0.001, 10, null)]
    [InlineData(0.004, 1_000_000, null)]
    [InlineData(0.2, 10, "locality")]
    public void Events_that_are_short_heavy_or_bound_by_their_scheduler_stay_on_the_owner(
        double seconds,
        int bytes,
        string? scheduler
    )
    {
        var sim = Cluster(
            3,
            async call =>
            {
                await SimProcessor.ComputeAsync(call, seconds);
                for (var read = 0; read < 2; read++)
                {
                    using var blob = await call.Host.OpenBlobReadAsync("table", call.Cancellation);
                    await blob!.CopyToAsync(Stream.Null);
                }
            }
        );
        sim.Apps[0].Scheduler = scheduler;
        sim.Run(async () =>
        {
            var owner = sim.Nodes[sim.OwnerOf("text")];
            await owner.On(async () =>
                await owner.Store("text").SetBlobAsync("table", new MemoryStream(new byte[bytes]))
            );
            await MapAsync(sim, (int)Math.Max(20, 0.7 / seconds));

            Assert.All(sim.Attempts, attempt => Assert.Equal(owner.Id, attempt.Node));
        });
    }

    [Fact]
    public void Workers_with_backlogs_of_their_own_exchange_only_the_surplus()
    {
        var moved = 0;
        var owned = new Dictionary<uint, int>();
        ClusterSim sim = null!;
        sim = Cluster(
            3,
            call =>
            {
                var owner = sim.OwnerOf("text", call.Invocation.Home.Number);
                owned[owner] = owned.GetValueOrDefault(owner) + 1;
                moved += sim.Attempts[^1].Node == owner ? 0 : 1;
                return SimProcessor.ComputeAsync(call, 0.3);
            },
            partitions: 64
        );
        sim.Run(async () =>
        {
            await MapAsync(sim, 150);

            var surplus = owned.Values.Sum(count => Math.Max(0, count - 50));
            Assert.InRange(moved, 0, surplus + 3);
            Assert.InRange(CountsOf(sim).Max(), 50, 54);
        });
    }

    [FullRunFact]
    public void The_requests_for_room_do_not_grow_faster_than_the_cluster()
    {
        static double MessagesPerEvent(int nodes)
        {
            var sim = Cluster(nodes, call => SimProcessor.ComputeAsync(call, 0.3), partitions: 256);
            var messages = 0;
            sim.Network.Sent = packet =>
                messages += packet.Kind == ClusterMessages.EventRoom ? 1 : 0;
            sim.Run(() => MapAsync(sim, 10 * nodes));
            return messages / (10.0 * nodes);
        }

        Assert.InRange(MessagesPerEvent(100) / MessagesPerEvent(10), 0, 1.2);
    }

    [Fact]
    public void A_worker_whose_own_events_need_no_processor_takes_events()
    {
        var sim = Cluster(2, call => SimProcessor.ComputeAsync(call, 0.2));
        var other = Enumerable
            .Range(0, 50)
            .Select(n => $"idle{n}")
            .First(app => sim.OwnerOf(app) != sim.OwnerOf("text"));
        sim.App(other)
            .Function("wait", f => f.OnSet("w_{}").Concurrency(1), _ => sim.Loop.DelayAsync(500))
            .On("wait", new() { NodeIds = [(int)sim.OwnerOf(other)] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            for (var n = 0; n < 5; n++)
            {
                await sim.Nodes[1].SetAsync(other, $"w_{n}", "x");
            }

            await sim.Loop.DelayAsync(2);
            await MapAsync(sim, 60);

            Assert.All(CountsOf(sim), count => Assert.InRange(count, 25, 36));
        });
    }

    [Fact]
    public void Events_with_one_ordering_key_run_one_after_the_other()
    {
        var running = new HashSet<string>();
        var sim = Cluster(
            3,
            async call =>
            {
                Assert.True(running.Add(call.Text));
                await SimProcessor.ComputeAsync(call, 0.3);
                running.Remove(call.Text);
            }
        );
        sim.Run(async () =>
        {
            for (var round = 0; round < 4; round++)
            {
                await AddAsync(sim, 8);
            }

            await sim.DrainedAsync();

            Assert.Equal(32, sim.Attempts.Count);
            Assert.DoesNotContain(0, CountsOf(sim));
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Each_event_takes_effect_once_when_a_worker_crashes(int seed)
    {
        var sim = Cluster(
            3,
            async call =>
            {
                await SimProcessor.ComputeAsync(call, 0.3);
                var key = call.Text.Replace("part", "out");
                await call.SetAsync(key, await call.GetAsync(key) + "x");
            },
            seed: seed
        );
        sim.Run(async () =>
        {
            await AddAsync(sim, 40);
            var owner = sim.Nodes[sim.OwnerOf("text")];
            var victim = sim.Other(owner.Id).Id;
            await sim.UntilAsync(() =>
                sim.Attempts.Count(attempt => attempt.Node == victim) > seed
            );
            sim.Crash(victim, silently: seed == 2);
            await sim.DrainedAsync();

            for (var n = 0; n < 40; n++)
            {
                Assert.Equal("x", await owner.GetAsync("text", $"out_{n}"));
            }
        });
    }

    private static ClusterSim Cluster(
        int nodes,
        Func<ScriptCall, Task> map,
        int partitions = 1,
        int seed = 1
    )
    {
        var sim = new ClusterSim(seed, nodes) { HasProcessors = true };
        sim.Scheduler = new AdaptiveScheduler(new(1), sim.Loop.Clock, AdaptiveSettings.Default);
        var app = sim.App("text");
        app.Partitions = partitions;
        app.Function(
            "map",
            f =>
                f.Reads("part_{}").OnSet("part_{}").Reads("table").Reads("out_{}").Writes("out_{}"),
            map
        );
        return sim;
    }

    private static async Task AddAsync(ClusterSim sim, int count)
    {
        await sim.ConvergedAsync();
        await Task.WhenAll(
            Enumerable.Range(0, count).Select(n => sim.Nodes[1].SetAsync("text", $"part_{n}", "x"))
        );
    }

    private static async Task MapAsync(ClusterSim sim, int count)
    {
        await AddAsync(sim, count);
        await sim.UntilAsync(() => sim.Nodes.Values.All(node => node.Node.Backlog.Of("text") == 0));
    }

    private static List<int> CountsOf(ClusterSim sim) =>
        [.. sim.Nodes.Keys.Select(id => sim.Attempts.Count(attempt => attempt.Node == id))];
}
