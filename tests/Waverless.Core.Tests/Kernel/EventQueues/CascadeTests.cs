using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>A caller that waits for a cascade gets one report when everything has ended.</summary>
public sealed class CascadeTests
{
    private readonly Sim _sim = new();

    [Fact]
    public void The_report_of_a_chain_of_a_hundred_events_also_counts_the_root_call()
    {
        AddChain(until: 100);

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var result = await node.CallAsync("chain/begin", cascade: true);

            Assert.True(result.IsCompleted, result.Error);
            var report = result.Cascade!;
            Assert.True(report.IsFinished);
            Assert.Equal(101, report.Invocations);
            Assert.Equal(0, report.Failures);
            Assert.Equal(101, report.LongestChain);
            Assert.Equal("100", await node.Store("chain").GetTextAsync("count"));
        });
    }

    [Theory]
    [InlineData("created ended ended")]
    [InlineData("ended ended created")]
    [InlineData("ended created ended")]
    [InlineData("created ended created ended")]
    public void An_event_that_is_reported_again_counts_once(string reports)
    {
        var cascade = new Cascade(new CascadeRef(1, 1, 1, 0), _sim.Time);
        var id = new EventId(new PartitionId("app", 0), 7, 0);
        foreach (var report in reports.Split(' '))
        {
            if (report == "created")
            {
                cascade.Created(id);
            }
            else
            {
                cascade.Ended(id, depth: 1, failed: false);
            }
        }

        cascade.RootEnded(failed: false);

        var sum = cascade.CreateReport();
        Assert.True(sum.IsFinished);
        Assert.True(cascade.Completion.IsCompletedSuccessfully);
        Assert.Equal(2, sum.Invocations);
    }

    [Fact]
    public void The_oldest_ended_events_are_no_longer_deduplicated_over_the_limit()
    {
        var cascade = new Cascade(new CascadeRef(1, 1, 1, 0), _sim.Time);
        for (var i = 0; i <= CascadeLimits.EndedMax; i++)
        {
            Report(i);
        }

        Report(CascadeLimits.EndedMax / 2);
        Assert.Equal(CascadeLimits.EndedMax + 1, cascade.CreateReport().Invocations);
        Report(0);
        Assert.Equal(CascadeLimits.EndedMax + 2, cascade.CreateReport().Invocations);

        void Report(int number)
        {
            var id = new EventId(new PartitionId("app", 0), (ulong)number, 0);
            cascade.Created(id);
            cascade.Ended(id, depth: 1, failed: false);
        }
    }

    [Fact]
    public void A_call_does_not_wait_for_its_cascade_by_default()
    {
        AddChain(until: 100);

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var result = await node.CallAsync("chain/begin");

            Assert.Null(result.Cascade);
            Assert.NotEqual(0, node.Node.Backlog.Of("chain"));
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void A_failed_event_is_counted_and_the_cascade_still_finishes()
    {
        _sim.App("app")
            .Function(
                "begin",
                f => f.Post().Writes("in_{}"),
                call => call.CommitAsync(new KvBatch().Set("in_good", "x"u8).Set("in_bad", "x"u8))
            )
            .Function(
                "on",
                f => f.OnSet("in_{}"),
                call => call.Text == "in_bad" ? throw new IOException("bad") : Task.CompletedTask
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var report = (await node.CallAsync("app/begin", cascade: true)).Cascade!;

            Assert.True(report.IsFinished);
            Assert.Equal(3, report.Invocations);
            Assert.Equal(1, report.Failures);
            Assert.Single(await node.DeadAsync("app", "on"));
        });
    }

    [Fact]
    public void The_report_of_a_failed_root_call_includes_its_triggered_events()
    {
        var ran = false;
        _sim.App("app")
            .Function(
                "begin",
                f => f.Post().Writes("in_{}").Commit(CommitMode.Immediate),
                async call =>
                {
                    await call.SetAsync("in_1", "x");
                    throw new IOException("too late");
                }
            )
            .Function(
                "on",
                f => f.OnSet("in_{}"),
                async _ =>
                {
                    await _sim.DelayAsync(100);
                    ran = true;
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var result = await node.CallAsync("app/begin", cascade: true);

            Assert.Equal(InvocationStatus.Failed, result.Status);
            Assert.True(ran);
            Assert.Equal((2, 1), (result.Cascade!.Invocations, result.Cascade.Failures));
            Assert.True(result.Cascade.IsFinished);
        });
    }

    [Fact]
    public void A_cascade_still_running_at_the_deadline_is_reported_as_unfinished()
    {
        AddSlow();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var result = await node.CallAsync(
                "app/begin",
                cascade: true,
                timeout: TimeSpan.FromSeconds(1)
            );

            Assert.True(result.IsCompleted);
            Assert.False(result.Cascade!.IsFinished);
            Assert.Equal(1, result.Cascade.Invocations);
            Assert.InRange(result.Cascade.Elapsed.TotalMilliseconds, 990, 1_100);
        });
    }

    [Fact]
    public void Stopping_the_node_ends_the_wait_for_a_cascade()
    {
        AddSlow();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var waiting = node.CallAsync("app/begin", cascade: true).AsTask();
            await _sim.DelayAsync(100);
            Assert.False(waiting.IsCompleted);
            await node.Node.StopAsync(CancellationToken.None);

            Assert.False((await waiting).Cascade!.IsFinished);
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.DeadLetter)]
    public void An_endless_cycle_ends_at_the_depth_limit_with_a_dead_letter()
    {
        AddChain(until: int.MaxValue);

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var report = (await node.CallAsync("chain/begin", cascade: true)).Cascade!;

            Assert.True(report.IsFinished);
            Assert.Equal(CascadeLimits.DepthMax + 2, report.Invocations);
            Assert.Equal(1, report.Failures);
            var dead = Assert.Single(await node.DeadAsync("chain", "loop"));
            Assert.StartsWith("DepthExceeded", dead.LastError, StringComparison.Ordinal);
            Assert.Equal(0, node.Node.Backlog.Of("chain"));
        });
    }

    [Fact]
    public void Callers_waiting_for_cascades_do_not_occupy_concurrency_slots()
    {
        AddChain(until: 5);
        _sim.Apps[0].Limits = FunctionLimits.Default with { Concurrency = 1 };

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var waiting = Enumerable
                .Range(0, 3)
                .Select(_ => node.CallAsync("chain/begin", cascade: true).AsTask())
                .ToList();

            Assert.All(
                await Task.WhenAll(waiting),
                result => Assert.True(result.Cascade?.IsFinished, result.Error)
            );
        });
    }

    [FullRunTheory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_thousand_short_cascades_each_end_with_their_own_count(int seed)
    {
        var sim = new Sim(seed);
        AddFanOut(sim);

        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            var waiting = Enumerable
                .Range(0, 1_000)
                .Select(async i =>
                {
                    await sim.DelayAsync(sim.Random.Next(200));
                    var result = await node.CallAsync("app/begin", $"{i} {i % 4}", cascade: true);
                    Assert.True(result.Cascade?.IsFinished, result.Error);
                    Assert.Equal(1 + (2 * (i % 4)), result.Cascade!.Invocations);
                })
                .ToList();
            await Task.WhenAll(waiting);
            await node.DrainedAsync("app");
        });
    }

    /// <summary>
    /// Adds a function that handles "id n" with n events, each of which triggers another one.
    /// </summary>
    internal static void AddFanOut(Sim sim) =>
        sim.App("app")
            .Function(
                "begin",
                f => f.Post().Writes("in_{}"),
                async call =>
                {
                    var words = call.Text.Split(' ');
                    for (var i = 0; i < int.Parse(words[1]); i++)
                    {
                        await call.SetAsync($"in_{words[0]}-{i}", "x");
                    }
                }
            )
            .Function(
                "on",
                f => f.OnSet("in_{}").Writes("leaf_{}"),
                call => call.SetAsync($"leaf_{call.Text["in_".Length..]}", "x")
            )
            .Function("leaf", f => f.OnSet("leaf_{}"), _ => Task.CompletedTask);

    private void AddSlow() =>
        _sim.App("app")
            .Function("begin", f => f.Post().Writes("in_{}"), call => call.SetAsync("in_1", "x"))
            .Function("on", f => f.OnSet("in_{}"), _ => _sim.DelayAsync(5_000));

    private void AddChain(int until) =>
        _sim.App("chain")
            .Function("begin", f => f.Post().Writes("count"), call => call.SetAsync("count", "1"))
            .Function(
                "loop",
                f => f.OnSet("count").Reads("count").Writes("count"),
                async call =>
                {
                    var count = int.Parse((await call.GetAsync("count"))!);
                    if (count < until)
                    {
                        await call.SetAsync("count", $"{count + 1}");
                    }
                }
            );
}
