using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Simulation;
using static System.TimeSpan;

namespace Waverless.Flow.Limits;

public sealed class LimiterTests
{
    private readonly Sim _sim = new();
    private readonly FlowRules _rules = new();
    private SimNode _node = null!;

    [FullRunTheory]
    [InlineData(5, 1_000)]
    [InlineData(10_000, 1_000)]
    [InlineData(3, 50)]
    [InlineData(1_000, 5_000)]
    [InlineData(7, 60_000)]
    public void A_backlog_uses_a_rate_without_exceeding_it(int count, int periodMs)
    {
        var limit = new LimitSettings { Rate = new(count, FromMilliseconds(periodMs)) };
        Run(
            limit,
            async limiter =>
            {
                var receiver = new Receiver(_sim.Loop, limit);
                new EndlessWork(_sim.Loop, limiter, new LimitUse("api"))
                {
                    Receiver = receiver,
                }.Start();
                await _sim.DelayAsync(periodMs * 21 / 2);
                Assert.Empty(receiver.Violations);
                Assert.Equal(11 * count, receiver.Cost);
            }
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(86_400)]
    public void A_frozen_clock_admits_exactly_the_rate_in_each_period(int seconds) =>
        Run(
            new() { Rate = new(5, FromSeconds(seconds)) },
            async _ =>
            {
                var limiter = CreateFrozen();
                Assert.Equal(5, await limiter.BurstAsync(9));
                Assert.Equal(
                    _sim.Time.GetUtcNow().AddSeconds(seconds),
                    (await limiter.CallAsync()).Wait.Until
                );
                _sim.Time.Advance(FromSeconds(seconds) - FromMilliseconds(1));
                Assert.Equal(0, await limiter.BurstAsync(9));
                _sim.Time.Advance(FromMilliseconds(1));
                Assert.Equal(5, await limiter.BurstAsync(9));
            }
        );

    [Fact]
    public void An_unusually_slow_run_counts_from_its_end() =>
        Run(
            new() { Rate = new(1, FromSeconds(1)) },
            async limiter =>
            {
                var (permit, _) = await limiter.CallAsync();
                await _sim.DelayAsync(300);
                permit!.Release();
                Assert.Equal(
                    _sim.Time.GetUtcNow().AddSeconds(1),
                    (await limiter.CallAsync()).Wait.Until
                );
            }
        );

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(true, -48)]
    public void A_restart_does_not_renew_a_daily_allowance(bool isCrash, int jumpHours) =>
        Run(
            new() { RatePerKey = new(100, FromDays(1)) },
            async limiter =>
            {
                Assert.Equal(60, await limiter.BurstAsync(60, "a"));
                await (isCrash ? Task.CompletedTask : _node.Node.StopAsync(default));
                _node.Crash();
                _sim.Time.AdjustTime(_sim.Time.GetUtcNow().AddHours(jumpHours));
                limiter = (await _sim.BootAsync()).Node.Limiter;
                Assert.InRange(await limiter.BurstAsync(100, "a"), isCrash ? 38 : 40, 40);
                Assert.Equal(100, await limiter.BurstAsync(101, "b"));
                _sim.Time.AdjustTime(_sim.Time.GetUtcNow().AddDays(5));
                await _sim.DelayAsync(30_000);
                Assert.Equal(0, await limiter.BurstAsync(1, "a"));
                _sim.Time.Advance(FromDays(1));
                Assert.Equal(100, await limiter.BurstAsync(101, "a"));
            }
        );

    [Theory]
    [InlineData(false, 0, 0)]
    [InlineData(false, 1_100, 5)]
    [InlineData(true, 10, 0)]
    public void A_quick_restart_does_not_renew_a_short_rate(
        bool isCrash,
        int idleMs,
        int admitted
    ) =>
        Run(
            new() { RatePerKey = new(5, FromSeconds(1)) },
            async limiter =>
            {
                Assert.Equal(5, await limiter.BurstAsync(9));
                await _sim.DelayAsync(idleMs);
                await (isCrash ? Task.CompletedTask : _node.Node.StopAsync(default));
                _node.Crash();
                limiter = (await _sim.BootAsync()).Node.Limiter;
                Assert.Equal(admitted, await limiter.BurstAsync(9));
                await _sim.DelayAsync(1_100);
                Assert.Equal(5, await limiter.BurstAsync(9));
            }
        );

    [Theory]
    [InlineData(5)]
    [InlineData(null)]
    [ExpectsLog(LogId.CircuitOpened)]
    public void A_requested_delay_and_an_open_circuit_survive_a_crash(int? perKey) =>
        Run(
            new() { ConcurrencyPerKey = perKey, CircuitBreaker = new(1, FromMinutes(1)) },
            async limiter =>
            {
                (await limiter.CallAsync("a")).Permit!.RetryLater(FromMinutes(1), perKey is null);
                (await limiter.CallAsync(limit: "other")).Permit!.Failed();
                await _sim.DelayAsync(30_000);
                _node.Crash();
                limiter = (await _sim.BootAsync()).Node.Limiter;
                Assert.Equal(WaitReason.RetryLater, (await limiter.CallAsync("a")).Wait.Reason);
                Assert.Equal(1, await limiter.BurstAsync(1, "b"));
                Assert.Null((await limiter.CallAsync(limit: "other")).Permit);
                await _sim.DelayAsync(30_001);
                Assert.Equal(1, await limiter.BurstAsync(1, "a"));
                Assert.NotNull((await limiter.CallAsync(limit: "other")).Permit);
                Assert.Equal(
                    WaitReason.CircuitOpen,
                    (await limiter.CallAsync(limit: "other")).Wait.Reason
                );
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    public void A_permit_reserves_the_rate_until_it_is_returned_unused(int seconds) =>
        Run(
            new() { Rate = new(1, FromSeconds(seconds)) },
            async limiter =>
            {
                var (permit, _) = await limiter.AcquireAsync([new("api")], null, Zero, default);
                await _sim.DelayAsync(30_000);
                Assert.Equal(0, await limiter.BurstAsync(1));
                Assert.True(permit!.CanStart());
                permit.RetryLater(FromMilliseconds(100));
                Assert.False(permit.CanStart());
                permit.Release();
                await _sim.DelayAsync(200);
                Assert.Equal(1, await limiter.BurstAsync(2));
            }
        );

    [Fact]
    public void Events_that_wait_for_their_apps_slots_keep_to_the_rate()
    {
        var limit = new LimitSettings { Rate = new(2, FromSeconds(1)) };
        var receiver = new Receiver(_sim.Loop, limit);
        _sim.App("mail")
            .Function(
                "send",
                f => f.OnMessage().Limit("api").Concurrency(8),
                _ =>
                {
                    receiver.Arrive("", 1, Zero);
                    return Task.CompletedTask;
                }
            );
        Run(
            limit,
            async _ =>
            {
                Assert.True(_node.Node.Catalog.Current.TryFind("mail", "send", out var function));
                for (var i = 0; i < 8; i++)
                {
                    Assert.True(function.Gate.TryEnter());
                }

                for (var i = 0; i < 8; i++)
                {
                    await _node.Node.Store("mail").EnqueueTextAsync("send", "");
                }

                await _sim.DelayAsync(5_000);
                for (var i = 0; i < 8; i++)
                {
                    function.Gate.Exit();
                }

                await _sim.DelayAsync(4_000);
                Assert.Empty(receiver.Violations);
                Assert.Equal(8, receiver.Cost);
            }
        );
    }

    [Fact]
    public void A_raised_limit_admits_the_waiters_of_many_keys() =>
        Run(
            new() { Concurrency = 1 },
            async _ =>
            {
                var limiter = CreateFrozen();
                var calls = Enumerable
                    .Range(0, 2_000)
                    .Select(key =>
                        limiter
                            .AcquireAsync([new("api")], $"{key}", Timeout.InfiniteTimeSpan, default)
                            .AsTask()
                    )
                    .ToList();
                _rules.Limits = _rules.Limits.Add("api", new() { Concurrency = 500 });
                _rules.NotifyChanged();
                await _sim.DelayAsync(100);
                Assert.Equal(500, calls.Count(call => call.IsCompleted));
            }
        );

    [Fact]
    public void Cheap_and_costly_work_and_work_with_two_limits_all_get_turns() =>
        Run(
            new() { Concurrency = 3 },
            async limiter =>
            {
                EndlessWork[] all =
                [
                    Start(7, new LimitUse("api")),
                    Start(11, new LimitUse("api", 3)),
                    Start(13, new LimitUse("other", 3)),
                    Start(5, new("api", 2), new("other", 2)),
                ];
                await _sim.DelayAsync(5_000);
                Assert.All(all, work => Assert.InRange(work.Runs, 50, 1_000));

                EndlessWork Start(int ms, params LimitUse[] uses) =>
                    new EndlessWork(_sim.Loop, limiter, [.. uses])
                    {
                        RunTime = FromMilliseconds(ms),
                    }.Start();
            }
        );

    [Fact]
    public void Work_that_waits_for_its_key_or_another_limit_blocks_nothing_else() =>
        Run(
            new() { Concurrency = 2, ConcurrencyPerKey = 1 },
            async limiter =>
            {
                var (held, _) = await limiter.CallAsync("a");
                using var cancel = new CancellationTokenSource();
                var first = limiter
                    .AcquireAsync([new("api")], "a", FromHours(1), cancel.Token)
                    .AsTask();
                var second = limiter
                    .AcquireAsync([new("other"), new("api")], "a", FromHours(1), default)
                    .AsTask();
                var late = await limiter.AcquireAsync([new("api")], "a", FromSeconds(1), default);
                Assert.Equal(
                    new FlowWait(WaitReason.LimitConcurrency, "api", IsForKey: true),
                    late.Wait
                );
                Assert.Equal(1, await limiter.BurstAsync(2, "b"));
                (await limiter.CallAsync("a", limit: "other")).Permit!.Release();
                Assert.Equal(1, Gauges.Read(_sim.Meters, WaverlessTelemetry.LimitRunning));
                cancel.Cancel();
                held!.Release();
                Assert.NotNull((await second).Permit);
                await _sim.UntilAsync(() => first.IsCanceled);
            }
        );

    [Theory]
    [InlineData("api")]
    [InlineData("unknown")]
    public void Work_that_can_never_start_shows_in_health_until_the_limit_changes(string name) =>
        Run(
            new() { Concurrency = 2 },
            async _ =>
            {
                var limiter = CreateFrozen();
                var work = new EndlessWork(_sim.Loop, limiter, new LimitUse(name, 3))
                {
                    RunTime = FromHours(1),
                }.Start();
                await _sim.DelayAsync(700_000);
                Assert.Equal(LimitWork.Limit, Assert.Single(_node.Node.Health.Failing).Kind);
                Assert.Equal(2, await limiter.BurstAsync(3));
                _rules.Limits = _rules.Limits.Add(name, new() { Concurrency = 6 });
                _rules.NotifyChanged();
                await _sim.DelayAsync(1);
                Assert.Equal(2, work.Runs);
                Assert.Empty(_node.Node.Health.Failing);
            }
        );

    [Theory]
    [InlineData(1, 3_600)]
    [InlineData(3_600, 3_600)]
    [InlineData(3_600, 1)]
    public void A_changed_rate_applies_at_once_and_counts_earlier_starts(int before, int after) =>
        Run(
            new() { Rate = new(2, FromSeconds(before)) },
            async _ =>
            {
                var work = new EndlessWork(_sim.Loop, CreateFrozen(), new LimitUse("api")).Start();
                await _sim.DelayAsync(100);
                _rules.Limits = _rules.Limits.Add(
                    "api",
                    new() { Rate = new(5, FromSeconds(after)) }
                );
                _rules.NotifyChanged();
                await _sim.DelayAsync(100);
                Assert.Equal(5, work.Runs);
            }
        );

    [Fact]
    [ExpectsLog(LogId.CircuitOpened)]
    public void An_open_circuit_admits_one_probe_whose_failure_is_no_attempt() =>
        Run(
            new() { CircuitBreaker = new(2, FromSeconds(5)) },
            async limiter =>
            {
                var (early, _) = await limiter.CallAsync();
                Assert.True(await FailAsync());
                Assert.True(await FailAsync());
                Assert.False(early!.Failed());
                Assert.Equal(WaitReason.CircuitOpen, limiter.StateOf("api").Wait?.Reason);
                await _sim.DelayAsync(5_000);
                Assert.False(await FailAsync());
                Assert.Equal(0, await limiter.BurstAsync(3));
                await _sim.DelayAsync(5_000);
                Assert.Equal(1, await limiter.BurstAsync(3));
                (await limiter.CallAsync()).Permit!.Succeeded();
                Assert.Equal(3, await limiter.BurstAsync(3));

                async Task<bool> FailAsync()
                {
                    var (permit, _) = await limiter.CallAsync();
                    var isAttempt = permit!.Failed();
                    permit.Release();
                    return isAttempt;
                }
            }
        );

    [Fact]
    public void Keys_beyond_the_maximum_wait_until_idle_keys_are_evicted() =>
        Run(
            new() { RatePerKey = new(1, FromSeconds(1)) },
            async _ =>
            {
                var limiter = CreateFrozen(keysMax: 1);
                Assert.Equal(1, await limiter.BurstAsync(1, "a"));
                Assert.Equal(0, await limiter.BurstAsync(1, "b"));
                Assert.NotNull(
                    (await limiter.AcquireAsync([new("api")], "b", FromMinutes(1), default)).Permit
                );
            }
        );

    [Fact]
    public void The_records_of_idle_keys_are_deleted() =>
        Run(
            new() { RatePerKey = new(1, FromSeconds(30)) },
            async limiter =>
            {
                var calls = Enumerable.Range(0, 600).Select(key => limiter.BurstAsync(2, $"{key}"));
                Assert.Equal(600, (await calls.AllEndedAsync()).Sum());
                new EndlessWork(_sim.Loop, limiter, new LimitUse("api")).Start();
                await _sim.DelayAsync(200_000);
                var page = await _node.Engine.ScanAsync(
                    new(PartitionId.MetadataApp, 0),
                    KvRange.Prefix("credit/"),
                    ReadOptions.System,
                    default
                );
                Assert.Single(page.Entries);
            }
        );

    [Fact]
    public void A_window_has_a_bounded_number_of_entries()
    {
        var window = new RateWindow { Span = 100_000 };
        for (var now = 0; now < 300_000; now++)
        {
            window.Trim(now);
            window.Add(now, 1);
        }

        Assert.InRange(window.Entries.Count, 1, RateWindow.Cells + RateWindow.ExactEntriesMax);
        Assert.InRange(window.Cost, 100_000, 100_500);
    }

    private Limiter CreateFrozen(int keysMax = 100) =>
        new(
            _node.Node.Limits,
            _rules,
            new LimitParts(_sim.Time)
            {
                AlarmTime = _sim.Time,
                Tasks = _node.Node.Limiter.Parts.Tasks,
                Engine = _node.Engine,
                Meters = _sim.Meters,
                Loggers = NullLoggerFactory.Instance,
                BootId = 1,
                IsClockFrozen = true,
                KeysMax = keysMax,
            }
        );

    private void Run(LimitSettings limit, Func<Limiter, Task> story)
    {
        _sim.Settings = new()
        {
            Limits = _sim.Settings.Limits.Add("api", limit).Add("other", limit),
        };
        _sim.Run(async () => await story((_node = await _sim.BootAsync()).Node.Limiter));
    }
}
