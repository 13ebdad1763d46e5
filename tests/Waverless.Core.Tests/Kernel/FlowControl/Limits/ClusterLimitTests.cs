using System.Collections;
using System.Reflection;
using Waverless.Cluster.Messages;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Simulation.Clusters;
using static System.TimeSpan;

namespace Waverless.Flow.Limits;

public sealed class ClusterLimitTests(ITestOutputHelper output)
{
    private readonly ClusterSim _sim = new();
    private Receiver _receiver = null!;

    [DeepRunTheory]
    [InlineData(1, 1_000, 1)]
    [InlineData(5, 1_000, 1)]
    [InlineData(6, 1_000, 3)]
    [InlineData(1_000, 1_000, 1)]
    [InlineData(10, 100, 1)]
    [InlineData(1, 2_000, 1)]
    [InlineData(200, 2_000, 1)]
    public void Three_nodes_with_a_backlog_share_and_use_a_rate(
        int count,
        int periodMs,
        int cost
    ) =>
        Run(
            new() { Rate = new(count, FromMilliseconds(periodMs)) },
            async () =>
            {
                var all = StartOnAll(0, new LimitUse("api", cost));
                await _sim.Loop.DelayAsync(FromMilliseconds(40 * periodMs));
                output.WriteLine(string.Join(", ", all.Select(work => work.Runs)));
                Assert.InRange(_receiver.Cost, 38 * count, 40 * count);
                Assert.All(all, work => Assert.InRange(work.Runs * cost, 6 * count, 40 * count));
            }
        );

    [FullRunTheory]
    [InlineData(1, null, 10, false, 0.8)]
    [InlineData(null, 1, 10, false, 0.8)]
    [InlineData(1, 1, 10, false, 0.5)]
    [InlineData(1, 1, 700, false, 0.8)]
    [InlineData(1, null, 10, true, 0.5)]
    [InlineData(10, null, 50, false, 9.5)]
    public void Slots_move_between_nodes_with_a_backlog(
        int? total,
        int? perKey,
        int runMs,
        bool hasTwoLimits,
        double busyMin
    ) =>
        Run(
            new() { Concurrency = total, ConcurrencyPerKey = perKey },
            async () =>
            {
                var all = StartOnAll(
                    runMs,
                    hasTwoLimits ? [new("api"), new("other")] : [new("api")]
                );
                await _sim.Loop.DelayAsync(15);
                output.WriteLine(string.Join(", ", all.Select(work => work.Runs)));
                Assert.InRange(_receiver.Cost * runMs / 15_000.0, busyMin, 11);
                Assert.All(
                    all,
                    work => Assert.InRange(work.Runs, _receiver.Cost / 6, _receiver.Cost)
                );
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(3_600)]
    public void An_idle_rate_admits_a_whole_burst_of_calls_on_any_nodes(int seconds) =>
        Run(
            new() { RatePerKey = new(100, FromSeconds(seconds)) },
            async () =>
            {
                Assert.Equal(1, await On(2).BurstAsync(1));
                Assert.Equal(80, await On(3).BurstAsync(80));
                var rest = await _sim
                    .Nodes.Keys.Select(id => On(id).BurstAsync(30))
                    .AllEndedAsync();
                Assert.Equal(19, rest.Sum());
                Assert.NotNull((await On(1).CallAsync()).Wait.Until);
            }
        );

    [Theory]
    [InlineData(1_000)]
    [InlineData(3_000)]
    public void Runs_that_begin_long_after_their_permit_keep_to_the_rate(int periodMs) =>
        Run(
            new() { Rate = new(20, FromMilliseconds(periodMs)) },
            async () =>
            {
                foreach (var id in _sim.Nodes.Keys)
                {
                    new EndlessWork(_sim.Loop, On(id), new LimitUse("api", (int)id))
                    {
                        Receiver = _receiver,
                        StartDelay = () => FromMilliseconds(_sim.Loop.Random.Next(2 * periodMs)),
                    }.Start();
                    await _sim.Loop.DelayAsync(FromMilliseconds(5.5 * periodMs));
                }

                Assert.InRange(_receiver.Cost, 120, 340);
            }
        );

    [Fact]
    public void A_single_run_gets_the_next_credit_of_a_long_rate_beside_a_backlog() =>
        Run(
            new() { Rate = new(600, FromMinutes(1)) },
            async () =>
            {
                var large = new EndlessWork(_sim.Loop, On(1), new LimitUse("api")).Start();
                await _sim.Loop.DelayAsync(20);
                var (permit, _) = await On(2)
                    .AcquireAsync([new("api")], "small", FromSeconds(42), default);
                Assert.NotNull(permit);
                permit.Begin();
                await _sim.Loop.DelayAsync(2);
                Assert.InRange(large.Runs, 1_190, 1_199);
            }
        );

    [Fact]
    public void A_call_is_refused_only_while_another_node_uses_the_slot() =>
        Run(
            new() { Concurrency = 1 },
            async () =>
            {
                var began = _sim.Loop.Clock.Elapsed;
                for (var i = 0u; i < 30; i++)
                {
                    var (permit, _) = await On(1 + (i % 3)).CallAsync();
                    Assert.Equal(0, await On(1 + ((i + 1) % 3)).BurstAsync(1));
                    permit!.Release();
                }

                Assert.InRange(_sim.Loop.Clock.Elapsed - began, Zero, FromSeconds(2));
            }
        );

    [Fact]
    public void Runs_below_the_limit_need_no_round_trip() =>
        Run(
            new()
            {
                Concurrency = 30,
                Rate = new(100_000, FromMinutes(1)),
                RatePerKey = new(300, FromSeconds(1)),
            },
            async () =>
            {
                for (var i = 0u; i < 1_500; i++)
                {
                    var call = On(1 + (i % 3)).BurstAsync(1);
                    Assert.True(call.IsCompleted || i < 300, $"call {i} has waited");
                    Assert.Equal(1, await call);
                    await _sim.Loop.DelayAsync(0.01);
                }
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(Faults.Peers)]
    public void A_long_run_keeps_its_slot_until_its_node_is_dead(bool restartsLedger) =>
        Run(
            new() { Concurrency = 1 },
            async () =>
            {
                Assert.NotNull((await On(2).CallAsync()).Permit);
                var work = new EndlessWork(_sim.Loop, On(3), new LimitUse("api"))
                {
                    RunTime = FromHours(1),
                }.Start();
                if (restartsLedger)
                {
                    _sim.Crash(1);
                    await _sim.BootAsync(1);
                }

                await _sim.Loop.DelayAsync(30);
                _sim.Crash(2);
                await _sim.Loop.DelayAsync(8);
                Assert.Equal(0, work.Runs);
                await _sim.Loop.DelayAsync(4);
                Assert.Equal(1, work.Runs);
            }
        );

    [Fact]
    [ExpectsLog(Faults.Peers, LogId.CreditFailed)]
    public void A_node_without_credit_stops_its_runs_and_reports_it() =>
        Run(
            new() { Rate = new(10, FromSeconds(1)) },
            async () =>
            {
                var work = StartOnAll(0, new LimitUse("api"))[1];
                await _sim.Loop.DelayAsync(2);
                _sim.Crash(1);
                await _sim.Loop.DelayAsync(5);
                var (runs, health) = (work.Runs, _sim.Nodes[2].Node.Health);
                await _sim.UntilAsync(() =>
                    health.Failing.Any(failing => failing.Kind == LimitWork.Credit)
                );
                Assert.Equal(runs, work.Runs);
                await _sim.BootAsync(1);
                await _sim.UntilAsync(() => work.Runs > runs && health.Failing.Count == 0);
            }
        );

    [Fact]
    [ExpectsLog(Faults.Peers | Faults.Clock)]
    public void A_ledger_that_restarts_with_a_wrong_clock_keeps_an_hourly_rate() =>
        Run(
            new() { Rate = new(10, FromHours(1)) },
            async () =>
            {
                StartOnAll(0, new LimitUse("api"));
                await _sim.Loop.DelayAsync(3);
                _sim.Crash(1);
                _sim.SkewOf = id => FromHours(id == 1 ? 5 : 0);
                await _sim.BootAsync(1);
                Assert.Equal(0, await On(1).BurstAsync(1));
                await _sim.Loop.DelayAsync(20);
                Assert.Equal(10, _receiver.Cost);
            }
        );

    [Theory]
    [InlineData(null, 0)]
    [InlineData(5, 1)]
    public void A_later_retry_holds_back_the_limit_or_its_key_on_all_nodes(
        int? perKey,
        int others
    ) =>
        Run(
            new() { Concurrency = 9, ConcurrencyPerKey = perKey },
            async () =>
            {
                await On(3).BurstAsync(1, "a");
                (await On(2).CallAsync("a")).Permit!.RetryLater(FromSeconds(30));
                await _sim.Loop.DelayAsync(0.05);
                Assert.Equal(WaitReason.RetryLater, (await On(3).CallAsync("a")).Wait.Reason);
                Assert.Equal(others, await On(3).BurstAsync(1, "b"));
                await _sim.Loop.DelayAsync(29);
                Assert.Equal(0, await On(1).BurstAsync(1, "a"));
                await _sim.Loop.DelayAsync(1);
                Assert.Equal(1, await On(1).BurstAsync(1, "a"));
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(6)]
    [ExpectsLog(LogId.CircuitOpened)]
    public void One_run_in_the_cluster_probes_an_open_circuit(int slots) =>
        Run(
            new() { Concurrency = slots, CircuitBreaker = new(3, FromSeconds(5)) },
            async () =>
            {
                Action<LimitPermit> report = permit => permit.Failed();
                var all = _sim
                    .Nodes.Keys.Select(id =>
                        new EndlessWork(_sim.Loop, On(id), new LimitUse("api"))
                        {
                            RunTime = FromMilliseconds(50),
                            Receiver = _receiver,
                            Report = permit => report(permit),
                        }.Start()
                    )
                    .ToList();
                await _sim.Loop.DelayAsync(4);
                var before = _receiver.Cost;
                await _sim.Loop.DelayAsync(20);
                Assert.Equal(before + 4, _receiver.Cost);
                report = permit => permit.Succeeded();
                await _sim.Loop.DelayAsync(12);
                Assert.All(all, work => Assert.InRange(work.Runs, 20, 1_000));
            }
        );

    [Theory]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData(5, true)]
    [ExpectsLog(Faults.Peers)]
    public void A_resume_ends_only_earlier_holds_on_all_nodes(int? perKey, bool isForKey) =>
        Run(
            new() { Concurrency = 9, ConcurrencyPerKey = perKey },
            async () =>
            {
                for (var round = 0; round < 2; round++)
                {
                    (await On(2).CallAsync("a")).Permit!.RetryLater(
                        FromHours(9),
                        isForKey && perKey is null
                    );
                    await _sim.Loop.DelayAsync(1);
                    Assert.Equal(0, await On(3).BurstAsync(1, "a"));
                    Assert.Equal(isForKey ? 1 : 0, await On(3).BurstAsync(1, "b"));
                    _sim.Crash(1);
                    await _sim.BootAsync(1);
                    await _sim.ConvergedAsync();
                    Assert.Equal(WaitReason.RetryLater, (await On(1).CallAsync("a")).Wait.Reason);

                    await _sim.Nodes[3].Node.RuleStore.ResumeLimitAsync("api", default);

                    await _sim.Loop.DelayAsync(2);
                    foreach (var id in _sim.Nodes.Keys)
                    {
                        Assert.Equal(1, await On(id).BurstAsync(1, "a"));
                    }
                }
            }
        );

    [Fact]
    public void Another_node_grants_credit_if_the_owner_of_the_metadata_is_older() =>
        Run(
            new() { Rate = new(10, FromHours(1)) },
            async () =>
            {
                var handlers = (IDictionary)RequestsOf(RequestsOf(_sim.Nodes[1].Node.Member!));
                handlers.Remove(ClusterMessages.Credit);
                await _sim.ConvergedAsync();
                Assert.Equal(4, await On(3).BurstAsync(4));
                Assert.Equal(6, await On(2).BurstAsync(9));

                static object RequestsOf(object owner) =>
                    owner
                        .GetType()
                        .GetField("_requests", BindingFlags.Instance | BindingFlags.NonPublic)!
                        .GetValue(owner)!;
            }
        );

    [Fact]
    public void A_key_whose_turns_are_rare_keeps_its_credit_for_one_of_them()
    {
        List<string> runs = [];
        _sim.App("mail")
            .Function(
                "send",
                f => f.OnMessage().Limit("api").Concurrency(1),
                call =>
                {
                    runs.Add(call.Text);
                    return _sim.Loop.DelayAsync(8);
                }
            );
        Run(
            new() { ConcurrencyPerKey = 2 },
            async () =>
            {
                foreach (var key in Enumerable.Repeat("large", 20).Append("small"))
                {
                    await _sim.Nodes[1]
                        .Store("mail")
                        .EnqueueTextAsync("send", key, new MessageOptions { FairnessKey = key });
                }

                await _sim.UntilAsync(() => runs.Contains("small"));
                Assert.InRange(runs.Count, 1, 4);
            }
        );
    }

    [Theory]
    [InlineData(null)]
    [InlineData("small")]
    public void A_node_returns_the_kept_credit_of_a_key_whose_work_is_paused(string? pausedKey)
    {
        _sim.App("mail")
            .Function(
                "send",
                f => f.OnMessage().Limit("api").Concurrency(1),
                _ => _sim.Loop.DelayAsync(60)
            );
        Run(
            new() { ConcurrencyPerKey = 1 },
            async () =>
            {
                var store = _sim.Nodes[1].Store("mail");
                foreach (var key in (string[])["a", "b", "c", "small"])
                {
                    await store.EnqueueTextAsync(
                        "send",
                        key,
                        new MessageOptions { FairnessKey = key }
                    );
                    await _sim.Loop.DelayAsync(0.001);
                }

                // The key has missed its second turn, so its node keeps the credit for two minutes.
                await _sim.Loop.DelayAsync(125);
                var other = _sim
                    .Nodes.Keys.Select(On)
                    .First(node => node.StateOf("api").Running == 0);
                Assert.Null((await other.CallAsync("small")).Permit);

                var scope = new RuleScope("mail", "send", pausedKey);
                await _sim.Nodes[1]
                    .Node.RuleStore.ChangeAsync(scope, _ => new(true, null, null), default);
                await _sim.Loop.DelayAsync(3);

                var (permit, _) = await other.CallAsync("small");
                Assert.NotNull(permit);
                permit.Release();
            }
        );
    }

    private Limiter On(uint id) => _sim.Nodes[id].Node.Limiter;

    private List<EndlessWork> StartOnAll(int runMs, params LimitUse[] uses) =>
        [
            .. _sim.Nodes.Keys.Select(id =>
                new EndlessWork(_sim.Loop, On(id), [.. uses])
                {
                    RunTime = FromMilliseconds(runMs),
                    Receiver = _receiver,
                }.Start()
            ),
        ];

    private void Run(LimitSettings limit, Func<Task> story)
    {
        _receiver = new Receiver(_sim.Loop, limit);
        _sim.Settings = new()
        {
            Limits = _sim.Settings.Limits.Add("api", limit).Add("other", limit),
        };
        _sim.Run(story);
        Assert.Empty(_receiver.Violations);
    }
}
