using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>
/// Stored events are processed after a crash, in order and with each effect once.
/// </summary>
public sealed class EventRecoveryTests
{
    private readonly Sim _sim = new();

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public void Ready_and_due_events_left_by_a_crash_run_once_each_and_in_order()
    {
        var healthy = false;
        var done = new List<string>();
        _sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in_{}"),
                call =>
                {
                    if (!healthy)
                    {
                        throw new InvalidOperationException("not yet");
                    }

                    done.Add($"{call.Text} {call.Invocation.EventId.Revision}");
                    return Task.CompletedTask;
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < 6; i++)
            {
                await node.Store("app").SetTextAsync($"in_{i % 3}", "x");
            }

            // For each key, the first event waits for its retry, and the second one waits for the
            // first.
            await _sim.UntilAsync(() => node.Engine.Commits == 9);
            node.Crash();
            healthy = true;
            node = await _sim.BootAsync();
            Assert.Equal(6, node.Node.Backlog.Of("app"));
            await node.DrainedAsync("app");

            Assert.Equal(6, done.Count);
            foreach (var key in done.GroupBy(entry => entry[..4]))
            {
                Assert.Equal(key.Order(StringComparer.Ordinal), key);
            }

            Assert.Equal(0, node.Node.Backlog.Of("app"));
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Fact]
    public void New_events_of_a_recovering_node_do_not_hide_those_on_disk()
    {
        var healthy = false;
        var seen = new List<string>();
        _sim.App("app")
            .Function(
                "a-first",
                f => f.OnSet("first_{}").Writes("second_{}"),
                async call => await RunAsync(call)
            )
            .Function("b-second", f => f.OnSet("second_{}"), RunAsync);

        async Task RunAsync(ScriptCall call)
        {
            if (!healthy)
            {
                await _sim.DelayAsync(1_000_000);
            }

            seen.Add(call.Text);
            if (call.Text.StartsWith("first", StringComparison.Ordinal))
            {
                await call.SetAsync("second_new", "x");
            }
        }

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("first_1", "x");
            for (var i = 0; i < 50; i++)
            {
                await node.Store("app").SetTextAsync($"second_{i}", "x");
            }

            node.Crash();
            healthy = true;
            node = await _sim.BootAsync();
            await node.DrainedAsync("app");

            Assert.Equal(52, seen.Count);
            Assert.Equal(52, seen.Distinct().Count());
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void Atomic_effects_happen_once_across_crashes(int seed)
    {
        var sim = new Sim(seed)
        {
            Settings = new()
            {
                Events = new() { LaneMemoryMax = 8, LanePostponedMax = 4 },
            },
        };
        sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in_{}").Reads("sum_{}").Writes("sum_{}"),
                async call =>
                {
                    var sum = $"sum_{call.Text["in_".Length..]}";
                    var before = int.Parse(await call.GetAsync(sum) ?? "0");
                    await sim.DelayAsync(sim.Random.Next(10));
                    await call.SetAsync(sum, (before + 1).ToString());
                    if (sim.Random.Next(5) == 0)
                    {
                        throw new InvalidOperationException("simulated");
                    }
                }
            );

        sim.Run(async () =>
        {
            var acknowledged = 0;
            SimNode node;
            for (var boot = 0; ; boot++)
            {
                node = await sim.BootAsync();
                if (boot == 4)
                {
                    break;
                }

                var left = sim.Random.Next(10, 60);
                node.Engine.CrashAfter = (_, _) => --left == 0;
                _ = Task.Factory.StartNew(
                    async () =>
                    {
                        while (!node.IsDead)
                        {
                            var key = $"in_{sim.Random.Next(5)}";
                            var set = await node.Store("app").SetTextAsync(key, "x");
                            acknowledged += set.IsCommitted ? 1 : 0;
                        }
                    },
                    default,
                    TaskCreationOptions.None,
                    TaskScheduler.Current
                );
                await sim.UntilAsync(() => node.IsDead);
            }

            await node.DrainedAsync("app");

            var counted = 0;
            for (var i = 0; i < 5; i++)
            {
                counted += int.Parse(await node.Store("app").GetTextAsync($"sum_{i}") ?? "0");
            }

            var dead = (await node.DeadAsync("app", "on")).Count;
            // One write per crash may have been committed without an acknowledgement.
            Assert.InRange(counted + dead, acknowledged, acknowledged + 4);
            Assert.True(acknowledged > 20, $"only {acknowledged} writes");
        });
    }

    [Fact]
    public void Many_event_completions_share_few_commits()
    {
        _sim.App("app").Function("on", f => f.OnSet("in_{}"), _ => Task.CompletedTask);

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var batch = new KvBatch();
            for (var i = 0; i < 500; i++)
            {
                batch.Set($"in_{i}", "x"u8);
            }

            await node.Store("app").CommitAsync(batch);
            await node.DrainedAsync("app");

            Assert.InRange(node.Engine.Commits, 2, 60);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Fact]
    public void Stopping_keeps_pending_events_in_the_store_and_creates_no_dead_letters()
    {
        var runs = 0;
        _sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in"),
                async _ =>
                {
                    await _sim.DelayAsync(20);
                    runs++;
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < 10; i++)
            {
                await node.Store("app").SetTextAsync("in", "x");
            }

            await _sim.UntilAsync(() => runs == 3);
            await node.Node.StopAsync(CancellationToken.None);
            var first = runs;
            Assert.InRange(first, 3, 4);
            node = await _sim.BootAsync();
            Assert.Equal(10 - first, node.Node.Backlog.Of("app"));
            await node.DrainedAsync("app");

            Assert.Equal(10, runs);
            Assert.Empty(await node.DeadAsync("app", "on"));
        });
    }
}
