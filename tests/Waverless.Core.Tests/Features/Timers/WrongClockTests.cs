using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// A clock that was ahead and is corrected, or is set back, causes no lost values, no unnecessary
/// delays and no repeated invocations of timers.
/// </summary>
public sealed class WrongClockTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Theory]
    [InlineData("1s")]
    [InlineData("* * * * * *")]
    [ExpectsLog(LogId.ClockSetBack, LogId.ClockWasAhead)]
    public void Timers_resume_immediately_after_a_clock_that_was_ahead_is_corrected(string when)
    {
        var story = new TimerStory(declare: f => f.Timer(when));
        story.Sim.Run(async () =>
        {
            var node = await story.Sim.BootAsync();
            await story.Sim.DelayAsync(3_500);
            node.Crash();
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() + Day);
            node = await story.Sim.BootAsync();
            await story.Sim.DelayAsync(5_000);
            node.Crash();
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() - Day);
            var before = story.Ran.Count;
            Assert.InRange(before, 7, 9);
            node = await story.Sim.BootAsync();
            await story.Sim.DelayAsync(5_000);
            Assert.InRange(story.Ran.Count - before, 4, 5);
            Assert.Null(node.Node.Clock.Problem);
        });

        Assert.Equal(
            story.Ran.Count,
            story.Ran.Select(firing => firing.Scheduled).Distinct().Count()
        );
    }

    [Fact]
    [ExpectsLog(LogId.ClockSetBack, LogId.ClockWasAhead)]
    public void An_occurrence_fired_while_the_clock_was_ahead_does_not_fire_again()
    {
        var story = new TimerStory(declare: f => f.Timer("0 3 * * *"));
        story.Sim.Run(async () =>
        {
            var node = await story.Sim.BootAsync();
            await story.Sim.DelayAsync(1_000);
            node.Crash();
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() + Day);
            node = await story.Sim.BootAsync();
            await story.Sim.DelayAsync(5_000);

            // The timer has run once for the time that was skipped.
            Assert.Single(story.Ran);
            node.Crash();
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() - Day);
            await story.Sim.BootAsync();
            await PassAsync(story, TimeSpan.FromHours(75));
        });

        Assert.Equal(
            [3 * 3_600_000, 27 * 3_600_000, 51 * 3_600_000, 75 * 3_600_000],
            story.RanMs.Order()
        );
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [ExpectsLog(LogId.ClockSetBack, LogId.ClockWasAhead)]
    public void A_clock_that_was_ahead_of_the_last_date_does_not_end_a_timer(
        bool isCron,
        bool hasStart
    )
    {
        var story = new TimerStory();
        var hourly = isCron
            ? FunctionTimer.ByCron("0 * * * *")
            : FunctionTimer.Every(TimeSpan.FromHours(1));
        var when = hourly with
        {
            StartsAt = hasStart ? story.Began.AddHours(1) : null,
            EndsAt = story.Began.AddMinutes(270),
        };
        story.Sim.Run(async () =>
        {
            var node = await story.Sim.BootAsync();
            await node.Store("app")
                .CommitAsync(new KvBatch().SetTimer(new NamedTimer("t", "tick", when)));
            await story.Sim.DelayAsync(1_000);
            node.Crash();
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() + Day);
            node = await story.Sim.BootAsync();
            await story.Sim.DelayAsync(5_000);
            Assert.Single(story.Ran);
            node.Crash();
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() - Day);
            await story.Sim.BootAsync();
            await PassAsync(story, TimeSpan.FromHours(7));
        });

        // Only a cron timer omits the occurrence for which it has fired early.
        long[] hours = isCron ? [4, 1, 2, 3] : [4, 1, 2, 3, 4];
        Assert.Equal(hours, story.RanMs.Select(ms => ms / 3_600_000));
        Assert.Equal(story.RanMs.Distinct(), story.RanMs);
    }

    [Fact]
    [ExpectsLog(LogId.ClockSetBack)]
    public void An_interval_timer_keeps_firing_when_the_clock_is_set_back()
    {
        var story = new TimerStory(declare: f => f.Timer("10s"));
        story.Sim.Run(async () =>
        {
            await story.Sim.BootAsync();
            await story.Sim.UntilAsync(() => story.Ran.Count == 3);
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow().AddSeconds(-20));
            await story.Sim.DelayAsync(30_000);
            Assert.InRange(story.Ran.Count, 5, 6);
        });

        Assert.Equal(story.Ran.Count, story.RanMs.Distinct().Count());
    }

    [FullRunFact]
    [ExpectsLog(LogId.ClockSetBack)]
    public void A_clock_set_back_repeats_no_cron_occurrence_and_reports_a_problem()
    {
        var story = new TimerStory(declare: f => f.Timer("* * * * *"));
        story.Sim.Run(async () =>
        {
            var node = await story.Sim.BootAsync();
            await story.Sim.UntilAsync(() => story.Ran.Count == 15);
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow().AddMinutes(-10));
            await story.Sim.DelayAsync(60_000);
            Assert.Equal(15, story.Ran.Count);
            Assert.Contains(
                "The clock was set back",
                node.Node.Clock.Problem,
                StringComparison.Ordinal
            );
            await story.Sim.UntilAsync(() => story.Ran.Count == 17);
            Assert.Null(node.Node.Clock.Problem);
        });

        Assert.Equal(Enumerable.Range(1, 17).Select(minute => minute * 60_000L), story.RanMs);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.ClockSetBack)]
    public void A_clock_set_back_postpones_neither_retries_nor_delayed_messages()
    {
        var story = new TimerStory();
        var attempts = 0;
        var received = new List<string>();
        story
            .App.Function(
                "again",
                f => f.OnMessage().Retry(attempts: 3, first: TimeSpan.FromSeconds(4)),
                _ => ++attempts < 3 ? Task.FromException(new IOException("no")) : Task.CompletedTask
            )
            .Function(
                "later",
                f => f.OnMessage(),
                call =>
                {
                    received.Add(call.Text);
                    return Task.CompletedTask;
                }
            );
        story.Sim.Run(async () =>
        {
            var node = await story.Sim.BootAsync();
            var store = node.Store("app");
            await store.CommitAsync(new KvBatch().Enqueue("again", "x"u8));
            await store.CommitAsync(
                new KvBatch().Enqueue("later", "one"u8, delay: TimeSpan.FromSeconds(20))
            );
            await story.Sim.UntilAsync(() => attempts == 1);
            await story.Sim.DelayAsync(500);
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow().AddMinutes(-10));
            await store.CommitAsync(
                new KvBatch().Enqueue("later", "two"u8, delay: TimeSpan.FromSeconds(5))
            );
            Assert.Empty(received);
            await story.Sim.DelayAsync(30_000);
            Assert.Equal(3, attempts);
            Assert.Equal(["two", "one"], received);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Fact]
    public void Values_do_not_expire_early_after_the_clock_was_ahead()
    {
        var story = new TimerStory();
        story.Sim.Run(async () =>
        {
            var node = await story.Sim.BootAsync();
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() + Day);
            await node.Store("app").SetTextAsync("ahead", "x");
            story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() - Day);
            var store = node.Store("app");
            var until = story.Sim.Time.GetUtcNow().AddMinutes(5);
            Assert.True(
                (await store.CommitAsync(new KvBatch().Set("at", "x"u8, until))).IsCommitted
            );
            var span = TimeSpan.FromMinutes(5);
            Assert.True(
                (await store.CommitAsync(new KvBatch().Set("for", "x"u8, span))).IsCommitted
            );
            await story.Sim.DelayAsync(60_000);
            Assert.Equal("x", await store.GetTextAsync("at"));
            Assert.Equal("x", await store.GetTextAsync("for"));
            await story.Sim.DelayAsync(300_000);
            Assert.Null(await store.GetTextAsync("at"));
            Assert.Null(await store.GetTextAsync("for"));
            Assert.Equal("x", await store.GetTextAsync("ahead"));
        });
    }

    [Fact]
    [ExpectsLog(LogId.ClockSetBack, LogId.ClockWasAhead)]
    public void Timers_resume_after_a_crash_during_the_correction_of_their_due_times()
    {
        for (var at = 1; at <= 4; at++)
        {
            var left = at;
            var story = new TimerStory(declare: f => f.Timer("1s"));
            story.Sim.Run(async () =>
            {
                var node = await story.Sim.BootAsync();
                story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() + Day);
                await story.Sim.UntilAsync(() => story.Ran.Count >= 3);
                node.Crash();
                story.Sim.Time.AdjustTime(story.Sim.Time.GetUtcNow() - Day);
                var next = story.Sim.Build();
                next.Engine.CrashAfter = (_, _) => --left == 0;
                _ = next.StartAsync();
                await story.Sim.UntilAsync(() => next.IsDead);
                var before = story.Ran.Count;
                await story.Sim.BootAsync();
                await story.Sim.DelayAsync(5_000);
                Assert.InRange(story.Ran.Count - before, 4, 6);
            });
        }
    }

    /// <summary>Advances the clock by hours in steps that the simulation allows.</summary>
    private static async Task PassAsync(TimerStory story, TimeSpan span)
    {
        var end = story.Sim.Time.GetUtcNow() + span;
        while (story.Sim.Time.GetUtcNow() < end)
        {
            story.Sim.Time.Advance(TimeSpan.FromMinutes(10));
            await story.Sim.DelayAsync(100);
        }
    }
}
