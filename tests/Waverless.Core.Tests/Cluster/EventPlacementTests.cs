using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scheduling;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using static Waverless.Cluster.CountedOrders;

namespace Waverless.Cluster;

public sealed class EventPlacementTests
{
    [Fact]
    public void An_event_whose_affinity_excludes_the_owner_takes_effect_once_on_another_node()
    {
        var sim = new ClusterSim(nodes: 4);
        var (owner, away) = Shop(sim, _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 20);
            await sim.DrainedAsync();
            await CountedAsync(sim, 20);
            Assert.All(sim.Attempts, attempt => Assert.Contains(attempt.Node, away));
            Assert.DoesNotContain(owner, away);
        });
    }

    [Fact]
    public void Messages_and_timers_follow_the_affinity_too()
    {
        var sim = new ClusterSim(nodes: 4);
        var app = sim.App("shop");
        var owner = sim.OwnerOf("shop");
        FunctionAffinity affinity = new() { NodeIds = [(int)(owner % 4) + 1] };
        app.Function("told", f => f.OnMessage().Writes("told_{}"), Note("told_1"))
            .Function("tick", f => f.Timer("1s").Writes("tick"), Note("tick"))
            .On("told", affinity)
            .On("tick", affinity);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Nodes[owner]
                .On(async () =>
                    await sim.Nodes[owner]
                        .Store("shop")
                        .CommitAsync(new KvBatch().Enqueue("shop/told", "1"u8.ToArray()))
                );
            await sim.UntilAsync(() => sim.Attempts.Count >= 3);
            Assert.All(sim.Attempts, attempt => Assert.Equal((owner % 4) + 1, attempt.Node));
            Assert.Contains(sim.Attempts, attempt => attempt.Function == "shop/told");
            await sim.Loop.DelayAsync(0.5);
            Assert.Equal("1", await sim.Nodes[1].GetAsync("shop", "told_1"));
        });

        static Func<ScriptCall, Task> Note(string key) => call => call.SetAsync(key, call.Text);
    }

    [Fact]
    public void An_event_whose_node_crashes_runs_elsewhere_without_using_an_attempt()
    {
        var sim = new ClusterSim(nodes: 4);
        var attempts = new List<int>();
        var (_, away) = Shop(
            sim,
            async call =>
            {
                attempts.Add(call.Invocation.Attempt);
                if (attempts.Count == 1)
                {
                    sim.Crash(sim.Attempts[0].Node);
                    await new TaskCompletionSource().Task;
                }
            }
        );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 1);
            await sim.UntilAsync(() => attempts.Count == 2);
            await sim.DrainedAsync();
            await CountedAsync(sim, 1);
            Assert.Equal([1, 1], attempts);
            Assert.NotEqual(sim.Attempts[0].Node, sim.Attempts[1].Node);
            Assert.All(sim.Attempts, attempt => Assert.Contains(attempt.Node, away));
        });
    }

    [Fact]
    public void An_event_whose_node_stops_runs_again_without_using_an_attempt()
    {
        var sim = new ClusterSim(nodes: 4);
        var attempts = new List<int>();
        Shop(
            sim,
            async call =>
            {
                attempts.Add(call.Invocation.Attempt);
                if (attempts.Count == 1)
                {
                    try
                    {
                        await new TaskCompletionSource().Task.OrCancelledAsync(call.Cancellation);
                    }
                    catch (OperationCanceledException)
                    {
                        throw new InvocationRefusedException(InvocationStatus.Cancelled, "Ended.");
                    }
                }
            }
        );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 1);
            await sim.UntilAsync(() => attempts.Count == 1);
            await sim.StopAsync(sim.Attempts[0].Node, new CancellationToken(canceled: true));
            await sim.DrainedAsync();
            await CountedAsync(sim, 1);
            Assert.Equal([1, 1], attempts);
        });
    }

    [Fact]
    public void An_overdue_function_on_another_node_is_not_started_a_second_time()
    {
        var sim = new ClusterSim(nodes: 4);
        Shop(sim, _ => sim.Loop.DelayAsync(100), f => f.Timeout(TimeSpan.FromSeconds(1)));
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 1);
            await sim.DrainedAsync();
            await CountedAsync(sim, 1);
            Assert.Single(sim.Attempts);
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public void An_overdue_function_that_fails_is_retried_only_after_its_run_ends()
    {
        var sim = new ClusterSim(nodes: 4);
        var attempts = new List<(int Attempt, bool IsAlone)>();
        var running = 0;
        Shop(
            sim,
            async call =>
            {
                attempts.Add((call.Invocation.Attempt, ++running == 1));
                if (attempts.Count == 1)
                {
                    await sim.Loop.DelayAsync(100);
                }

                running--;
                Assert.NotEqual(1, attempts.Count);
            },
            f => f.Timeout(TimeSpan.FromSeconds(1))
        );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 1);
            await sim.DrainedAsync();
            await CountedAsync(sim, 1);
            Assert.Equal([(1, true), (2, true)], attempts);
        });
    }

    [Fact]
    public void An_event_queued_on_another_node_starts_with_its_full_timeout()
    {
        var sim = new ClusterSim(nodes: 4);
        var left = new List<TimeSpan>();
        var (_, away) = Shop(
            sim,
            async call =>
            {
                left.Add(call.Invocation.Deadline.Remaining(sim.Loop.Clock));
                await sim.Loop.DelayAsync(0.6);
            },
            f => f.Concurrency(1).Timeout(TimeSpan.FromSeconds(1))
        );
        sim.Apps[0].On("count", new FunctionAffinity { NodeIds = [(int)away[0]] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 10);
            await sim.DrainedAsync();
            await CountedAsync(sim, 10);
            Assert.True(left.Min() > TimeSpan.FromSeconds(0.9), $"{left.Min()}");
        });
    }

    [FullRunFact]
    public void An_event_whose_function_is_overdue_runs_again_when_its_node_has_restarted()
    {
        var sim = new ClusterSim(nodes: 4);
        Shop(
            sim,
            _ => sim.Attempts.Count > 1 ? Task.CompletedTask : new TaskCompletionSource().Task,
            f => f.Timeout(TimeSpan.FromSeconds(1))
        );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 1);
            await sim.Loop.DelayAsync(300);
            var first = Assert.Single(sim.Attempts);
            sim.Crash(first.Node);
            await sim.BootAsync(first.Node);
            await sim.DrainedAsync();
            await CountedAsync(sim, 1);
            Assert.Equal(2, sim.Attempts.Count);
        });
    }

    [Fact]
    public void An_overdue_function_is_waited_for_while_its_node_cannot_be_reached()
    {
        var sim = new ClusterSim(nodes: 4);
        var (owner, _) = Shop(
            sim,
            _ => sim.Loop.DelayAsync(100),
            f => f.Timeout(TimeSpan.FromSeconds(1))
        );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 1);
            await sim.Loop.DelayAsync(20);
            var runner = new NodeId(Assert.Single(sim.Attempts).Node);
            sim.Network.Cut([runner], [new NodeId(owner)]);
            await sim.Loop.DelayAsync(20);
            sim.Network.Heal();
            await sim.DrainedAsync();
            await CountedAsync(sim, 1);
            Assert.Single(sim.Attempts);
        });
    }

    [DeepRunFact]
    public void Effects_happen_once_when_nodes_crash_while_running_events()
    {
        for (var seed = 1; seed <= 25; seed++)
        {
            var sim = new ClusterSim(seed, nodes: 4);
            var (_, away) = Shop(sim, _ => sim.Loop.DelayAsync(0.003));
            sim.Run(async () =>
            {
                await sim.ConvergedAsync();
                await OrderAsync(sim, 4);
                for (var crash = 0; crash < 4; crash++)
                {
                    await sim.Loop.DelayAsync(sim.Loop.Random.NextDouble() * 0.015);
                    var victim = away[crash % away.Length];
                    sim.Crash(victim);
                    await sim.BootAsync(victim);
                    await OrderAsync(sim, 4, "again-" + crash + "-");
                }

                await CountedAsync(sim, 20);
            });
        }
    }

    [FullRunFact]
    public void Effects_happen_once_when_the_owner_crashes_while_another_node_runs_its_events()
    {
        for (var seed = 1; seed <= 25; seed++)
        {
            var sim = new ClusterSim(seed, nodes: 3);
            var (owner, _) = Shop(sim, _ => sim.Loop.DelayAsync(0.1));
            sim.Run(async () =>
            {
                await sim.ConvergedAsync();
                await OrderAsync(sim, 4);
                for (var crash = 0; crash < 3; crash++)
                {
                    await sim.Loop.DelayAsync(sim.Loop.Random.NextDouble() * 0.15);
                    sim.Crash(owner);
                    await sim.BootAsync(owner);
                }

                await CountedAsync(sim, 4);
            });
        }
    }

    [FullRunFact]
    [ExpectsLog(LogId.SuspicionRefuted)]
    public void An_event_on_an_isolated_node_runs_elsewhere_and_the_late_commit_has_no_effect()
    {
        for (var seed = 1; seed <= 10; seed++)
        {
            var sim = new ClusterSim(seed, nodes: 4);
            var (owner, _) = Shop(
                sim,
                async _ =>
                {
                    if (sim.Attempts.Count == 1)
                    {
                        await sim.Loop.DelayAsync(12);
                    }
                }
            );
            sim.Run(async () =>
            {
                await sim.ConvergedAsync();
                await OrderAsync(sim, 1);
                await sim.UntilAsync(() => sim.Attempts.Count == 1);
                var runner = new NodeId(sim.Attempts[0].Node);
                sim.Network.Cut(
                    [runner],
                    [.. sim.Nodes.Keys.Select(id => new NodeId(id)).Where(id => id != runner)]
                );
                await sim.UntilAsync(() => sim.Attempts.Count == 2);
                await CountedAsync(sim, 1, sim.Nodes[owner]);
                sim.Network.Heal();
                await sim.Loop.DelayAsync(30);
                await CountedAsync(sim, 1);
            });
        }
    }

    [FullRunTheory]
    [InlineData(1)]
    [InlineData(4)]
    public void Events_on_other_nodes_do_not_use_the_slots_of_their_owner(int concurrency)
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new RandomScheduler(new(3)) };
        var (running, peak) = (0, 0);
        var app = Orders(
            sim,
            async _ =>
            {
                peak = Math.Max(peak, ++running);
                await sim.Loop.DelayAsync(0.5);
                running--;
            }
        );
        app.With("count", f => f with { Limits = f.Limits with { Concurrency = concurrency } });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 40);
            await sim.DrainedAsync();
            Assert.InRange(peak, concurrency + 1, 4 * concurrency);
        });
    }

    [Fact]
    public void A_busy_owner_sends_events_to_the_nodes_that_the_scheduler_picks()
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new RandomScheduler(new(3)) };

        // All runs change one counter, so their total time must stay well below the timeout.
        var app = Orders(sim, _ => sim.Loop.DelayAsync(0.1));
        app.Limits = app.Limits with { Concurrency = 4 };
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var owner = sim.OwnerOf("shop");
            await OrderAsync(sim, 1);
            await sim.DrainedAsync();
            Assert.All(sim.Attempts, attempt => Assert.Equal(owner, attempt.Node));
            await OrderAsync(sim, 60, "more-");
            await sim.DrainedAsync();
            await CountedAsync(sim, 61);
            Assert.Equal(4, sim.Attempts.Select(attempt => attempt.Node).Distinct().Count());
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void A_function_that_fails_elsewhere_uses_up_its_attempts()
    {
        var sim = new ClusterSim(nodes: 4);
        var attempts = new List<int>();
        var (owner, _) = Shop(
            sim,
            call =>
            {
                attempts.Add(call.Invocation.Attempt);
                throw new InvalidOperationException("It is broken.");
            }
        );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 1);
            await sim.UntilAsync(() => attempts.Count == 5);
            await sim.DrainedAsync();
            Assert.Equal([1, 2, 3, 4, 5], attempts);
            var dead = await sim.Nodes[owner]
                .On(async () =>
                    await sim.Nodes[owner].Node.DeadLetters.ListAsync(new() { App = "shop" })
                );
            Assert.Contains("It is broken.", Assert.Single(dead.Letters).LastError!.Value.Text);
        });
    }

    [Fact]
    public void Events_of_a_function_with_immediate_commits_complete_on_another_node()
    {
        var sim = new ClusterSim(nodes: 4);
        var (_, away) = Shop(sim, _ => Task.CompletedTask, f => f.Commit(CommitMode.Immediate));
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 5, gap: 0.1);
            await sim.DrainedAsync();
            await CountedAsync(sim, 5);
            Assert.All(sim.Attempts, attempt => Assert.Contains(attempt.Node, away));
        });
    }

    [Fact]
    public void Events_of_a_batch_are_sent_to_other_nodes_individually()
    {
        var sim = new ClusterSim(nodes: 4);
        var (_, away) = Shop(
            sim,
            _ => Task.CompletedTask,
            f => f.Batch(10, TimeSpan.FromMilliseconds(50))
        );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await OrderAsync(sim, 12);
            await sim.DrainedAsync();
            await CountedAsync(sim, 12);
            Assert.True(sim.Attempts.Count >= 12);
            Assert.All(sim.Attempts, attempt => Assert.Contains(attempt.Node, away));
        });
    }

    [Fact]
    public void An_event_waits_without_using_an_attempt_while_no_node_matches_its_affinity()
    {
        var sim = new ClusterSim(nodes: 3);
        var attempts = new List<int>();
        Orders(
            sim,
            call =>
            {
                attempts.Add(call.Invocation.Attempt);
                return Task.CompletedTask;
            }
        );
        var only = sim.OwnerOf("shop") % 3 + 1;
        sim.Apps[0].On("count", new FunctionAffinity { NodeIds = [(int)only] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            sim.Crash(only);
            await sim.ConvergedAsync();
            await OrderAsync(sim, 2);
            await sim.Loop.DelayAsync(60);
            Assert.Empty(attempts);
            await sim.BootAsync(only);
            await CountedAsync(sim, 2);
            Assert.All(attempts, attempt => Assert.Equal(1, attempt));
        });
    }
}
