using CsCheck;
using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Kv;

namespace Waverless.Timers;

public sealed class BusyTimerTests
{
    private readonly TimerStory _story = new(declare: f => f.Rpc().Concurrency(1));

    public BusyTimerTests() => _story.Sim.Settings = new() { Events = new() { LaneMemoryMax = 4 } };

    [Theory]
    [InlineData(MisfirePolicy.Last, false, 4_000, 2)]
    [InlineData(MisfirePolicy.Last, true, 4_000, 2)]
    [InlineData(MisfirePolicy.All, false, 2_000, 0)]
    public void The_misfire_policy_applies_when_a_slow_run_ends(
        MisfirePolicy policy,
        bool crashes,
        long next,
        int missed
    )
    {
        BlockUntil(4_500);
        _story.Sim.Run(async () =>
        {
            var node = await _story.Sim.BootAsync();
            var when = TimerStory.Every(1_000).When with { Misfire = policy };
            await node.Node.Timers("app").SetAsync(new("t", "tick", when));
            await _story.Sim.DelayAsync(2_500);
            if (crashes)
            {
                node.Crash();
                await _story.Sim.BootAsync();
            }

            await _story.Sim.DelayAsync(2_400);
        });

        Assert.Equal([1_000, next], _story.RanMs.Distinct().Take(2));
        Assert.Equal(missed, _story.Ran.Sum(one => one.Missed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleting_or_changing_timers_removes_their_spilled_events(bool overlaps)
    {
        BlockUntil(4_500);
        _story.Sim.Run(async () =>
        {
            var node = await _story.Sim.BootAsync();
            var (set, end) = (new KvBatch().SetTimer(_story.Once(10, "first")), new KvBatch());
            for (var i = 0; i < 20; i++)
            {
                set.SetTimer(
                    new(
                        $"t{i}",
                        "tick",
                        TimerStory.Every(1_000).When with
                        {
                            MayOverlap = overlaps,
                        }
                    )
                );
                _ = i == 7 ? end.SetTimer(_story.Once(3_000, "t7")) : end.DeleteTimer($"t{i}");
            }

            await node.Store("app").CommitAsync(set);
            await _story.Sim.DelayAsync(3_500);
            Assert.Equal(21, await node.StoredEventsAsync("app"));

            await node.Store("app").CommitAsync(end);
            await _story.Sim.DelayAsync(100);
            Assert.Equal(2, await node.StoredEventsAsync("app"));
            await node.DrainedAsync("app");
        });

        Assert.Equal(["first", "t7"], _story.Ran.Select(one => one.Name));
    }

    [Fact]
    public void A_fired_one_time_timer_does_not_run_after_a_crash_at_its_deletion()
    {
        BlockUntil(1_000);
        _story.Sim.Run(async () =>
        {
            var node = await _story.Sim.BootAsync();
            await node.Store("app")
                .CommitAsync(
                    new KvBatch().SetTimer(_story.Once(10, "first")).SetTimer(_story.Once(20))
                );
            await _story.Sim.DelayAsync(100);
            node.Engine.CrashBefore = (_, commit) => commit.CompletionCount > 0;
            _ = node.Node.Timers("app").DeleteAsync("t").AsTask();
            await _story.Sim.UntilAsync(() => node.IsDead);
            await (await _story.Sim.BootAsync()).DrainedAsync("app");
        });

        Assert.Equal([10], _story.RanMs.Distinct());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_equal_timer_keeps_its_occurrences_unless_it_is_deleted_first(bool deletes)
    {
        KvBatch Batch() =>
            (deletes ? new KvBatch().DeleteTimer("t") : new()).SetTimer(TimerStory.Every(500));
        _story.App.Function("set", f => f.Rpc(), async call => await call.CommitAsync(Batch()));
        _story.Sim.Run(async () =>
        {
            var node = await _story.Sim.BootAsync();
            node.Engine.Delay = () => _story.Sim.Random.Next(1, 10);
            while (_story.Sim.Time.GetUtcNow() < _story.Began.AddMilliseconds(2_400))
            {
                Assert.True((await node.Store("app").CommitAsync(Batch())).IsCommitted);
                Assert.True((await node.CallAsync("app/set")).IsCompleted);
                await _story.Sim.DelayAsync(30);
            }
        });

        Assert.Equal(deletes ? [] : [500, 1_000, 1_500, 2_000], _story.RanMs);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.FunctionMissing)]
    public void The_retry_of_a_timer_ends_when_a_deployment_removes_its_function()
    {
        _story.App.Function("old", f => f.Timer("1s"), _ => throw new IOException());
        _story.Sim.Run(async () =>
        {
            var node = await _story.Sim.BootAsync();
            await _story.Sim.DelayAsync(1_100);
            Assert.Equal(1, await node.StoredEventsAsync("app"));
            node.Crash();
            _story.App.Remove("old");
            node = await _story.Sim.BootAsync();
            await node.DrainedAsync("app");
            Assert.Empty(await node.DeadAsync("app", "old"));
        });
    }

    [Fact]
    public void Concurrent_callers_can_set_the_same_timer() =>
        _story.Sim.Run(async () =>
        {
            var node = await _story.Sim.BootAsync();
            var (timers, timer) = (node.Node.Timers("app"), TimerStory.Every(60_000));
            await timers.SetAsync(timer);
            node.Engine.Delay = () => 5;

            var sets = Enumerable.Range(0, 40).Select(_ => timers.SetAsync(timer).AsTask());

            Assert.All(await Task.WhenAll(sets), result => Assert.True(result.IsCommitted));
            Assert.Equal(_story.Began.AddMinutes(1), (await timers.GetAsync("t"))!.Next);
        });

    [Fact]
    public void The_event_of_a_deleted_timer_is_removed_after_a_crash_at_its_removal()
    {
        _story.Work = _ => _story.Sim.DelayAsync(3_600_000);
        _story.Sim.Run(async () =>
        {
            var node = await _story.Sim.BootAsync();
            await node.Store("app")
                .CommitAsync(
                    new KvBatch().SetTimer(_story.Once(10, "first")).SetTimer(_story.Once(20))
                );
            await _story.Sim.DelayAsync(100);
            await node.Node.RuleStore.ChangeAsync(
                new("app", null, null),
                rule => rule with { IsPaused = true },
                default
            );
            node.Engine.CrashBefore = (_, commit) => commit.CompletionCount > 0;
            _ = node.Node.Timers("app").DeleteAsync("t").AsTask();
            await _story.Sim.UntilAsync(() => node.IsDead);
            node = await _story.Sim.BootAsync();
            Assert.Equal(2, await node.StoredEventsAsync("app"));

            await _story.Sim.DelayAsync(61_000);

            Assert.Equal(1, await node.StoredEventsAsync("app"));
        });
    }

    [Fact]
    public void A_timer_has_at_most_one_waiting_run_and_counts_the_other_occurrences() =>
        Gen.Select(Gen.Int[1, 4], Gen.Int[100, 9_000], Gen.Bool)
            .Seeded()
            .Sample(
                (concurrency, runMs, overlaps) =>
                {
                    var story = new TimerStory(declare: f => f.Rpc().Concurrency(concurrency));
                    story.Work = _ => story.Sim.DelayAsync(runMs);
                    story.Sim.Run(async () =>
                    {
                        var node = await story.Sim.BootAsync();
                        var timers = node.Node.Timers("app");
                        using var metrics = new MetricSums(story.Sim.Meters);
                        var when = TimerStory.Every(1_000).When with
                        {
                            MayOverlap = overlaps,
                            EndsAt = story.Began.AddSeconds(30),
                        };
                        await timers.SetAsync(new("t", "tick", when));
                        await story.Sim.DelayAsync(50);
                        for (var second = 0; second < 60; second++)
                        {
                            await story.Sim.DelayAsync(1_000);

                            // The deletion of one completed event can be pending.
                            var most = overlaps ? concurrency + 2 : 2;
                            Assert.InRange(await node.StoredEventsAsync("app"), 0, most);
                        }

                        var missed = (await timers.GetAsync("t"))!.Missed;
                        Assert.Equal(missed, metrics["waverless.timer.missed app tick"]);
                        Assert.Equal(30, story.Ran.Count + missed);
                        Assert.Equal(missed, story.Ran.Sum(one => one.Missed));
                        Assert.True(missed == 0 || runMs >= (overlaps ? concurrency : 1) * 1_000);
                    });
                },
                iter: DeepRun.Choose(20, 500)
            );

    private void BlockUntil(int ms) =>
        _story.Work = _ =>
            _story.Sim.UntilAsync(() =>
                _story.Sim.Time.GetUtcNow() >= _story.Began.AddMilliseconds(ms)
            );
}
