using Waverless.Apps;
using Waverless.Permissions;
using Waverless.Simulation;
using Waverless.Timers;

namespace Waverless.Scheduling.Warming;

public sealed class PrewarmTests
{
    private readonly Sim _sim = new();
    private readonly WarmSim _apps;
    private SimNode _node = null!;

    public PrewarmTests()
    {
        _apps = new(_sim.Loop);
        _apps.Install(_sim.Runtime, 1);
        _sim.Settings = new()
        {
            Warming = new() { Store = _apps, Processors = 2 },
        };
    }

    private WarmReport[] Reports => _node.Node.Warming.Keeper.Reports();

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 5)]
    public void The_first_call_of_a_declared_chain_waits_for_one_start(bool isEnabled, int cold)
    {
        _sim.Settings = new()
        {
            Warming = new() { IsEnabled = isEnabled, Processors = 2 },
        };
        for (var i = 0; i < 5; i++)
        {
            _apps.Step(_sim.App($"a{i}"), i < 4 ? $"a{i + 1}" : null);
        }

        Run(async () =>
        {
            var call = CallAsync("a0", 5);
            await _sim.DelayAsync(100);
            Assert.Equal(isEnabled ? 1 : 0, _apps.Warmed.Count);
            await call;
            Assert.Equal((5, cold), (_apps.Ran.Count, _apps.Cold.Count));
            Assert.Equal(5 - cold, Reports.Count(report => report.Outcome == WarmOutcome.Used));
        });
    }

    [Fact]
    public void A_trigger_on_the_keys_of_another_app_is_warmed_by_the_first_call()
    {
        _sim.App("a")
            .Share("b", "k_{}", KeyOperations.Get)
            .Function(
                "run",
                f => f.Rpc().Writes("k_{}"),
                async call =>
                {
                    await _sim.DelayAsync(100);
                    await call.SetAsync("k_1", "x");
                }
            );
        _sim.App("b").Function("run", f => f.OnSet("@a/k_{}"), _ => Task.CompletedTask);
        Run(async () =>
        {
            await CallAsync("a", 2);
            Assert.Equal(["a", "b"], _apps.Ran);
            Assert.Equal(["a"], _apps.Cold);
            Assert.Equal(WarmReason.Trigger, Assert.Single(Reports).Call!.Reason);
        });
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(12, WarmLimits.HopsMax)]
    public void A_cycle_is_followed_once_and_up_to_HopsMax(int length, int warmed)
    {
        for (var i = 0; i < length; i++)
        {
            _apps.Step(_sim.App($"a{i}"), $"a{(i + 1) % length}", messages: 0);
        }

        Run(async () =>
        {
            await CallAsync("a0", 5);
            Assert.Equal(warmed, Reports.Length);
        });
    }

    [Fact]
    public void A_function_with_many_successors_stays_within_the_limits()
    {
        _sim.Settings = new() { Warming = new() { BytesMax = long.MaxValue } };
        var source = _sim.App("a")
            .Function("run", f => f.Rpc().Writes("k"), _ => Task.CompletedTask);
        for (var i = 0; i < 40; i++)
        {
            source.Share($"b{i}", "k", KeyOperations.Get);
            _sim.App($"b{i}")
                .Function("one", f => f.OnSet("@a/k"), _ => Task.CompletedTask)
                .Function("two", f => f.OnSet("@a/k"), _ => Task.CompletedTask);
        }

        Run(async () =>
        {
            await CallAsync("a", 5);
            var function = _node.Node.Catalog.Current.Apps["a"].Functions["run"];
            Assert.Equal(WarmLimits.RelationsMax, function.Relations!.Of(function).Length);
            Assert.Equal(WarmLimits.FunctionsAheadMax / 2, Reports.Length);
        });
    }

    [Fact]
    public void A_declared_relation_that_is_never_taken_stops_warming_its_app()
    {
        _apps.Step(_sim.App("a"), "b", messages: 20);
        _apps.Step(_sim.App("b"), "c", messages: 0);
        _apps.Step(_sim.App("c"));
        Run(async () =>
        {
            await CallAsync("a", 90);
            Assert.Equal(WarmOutcome.Unused, Reports.Single(report => report.App == "c").Outcome);
            await RestartAsync();
            await CallAsync("a", 5);
            Assert.DoesNotContain(_apps.Warmed, one => one.App == "c");
        });
    }

    [Fact]
    public void A_call_is_learned_from_one_run_and_kept_across_a_restart()
    {
        _sim.App("a")
            .Function(
                "run",
                f => f.Rpc().Calls("b/run"),
                async call =>
                {
                    await _sim.DelayAsync(100);
                    await call.CallAsync("b/run");
                }
            );
        _apps.Step(_sim.App("b"));
        Run(async () =>
        {
            await CallAsync("a", 700);
            await RestartAsync();
            await CallAsync("a", 1);
            Assert.Equal(["a"], _apps.Cold);
        });
    }

    [Fact]
    public void The_measured_fan_out_sets_the_number_of_instances()
    {
        _apps.Step(_sim.App("a"), "b", messages: 6);
        _apps.Step(_sim.App("b"));
        Run(async () =>
        {
            await CallAsync("a", 5);
            await RestartAsync();
            await CallAsync("a", 5);
            Assert.Equal((1u, "b", 6), _apps.Warmed[0]);
        });
    }

    [Theory]
    [InlineData("declared")]
    [InlineData("set")]
    [InlineData("behind keys")]
    [InlineData("message")]
    public void An_app_is_warm_at_a_due_time_after_a_restart(string kind)
    {
        var delay = TimeSpan.FromSeconds(100);
        _apps.Traits = _apps.Traits with { IdleTimeout = TimeSpan.FromSeconds(1) };
        _apps.Step(_sim.App("a"), "b", options: new() { Delay = delay });
        _apps
            .Step(_sim.App("b"))
            .With(
                "run",
                f => f with { Timer = kind == "declared" ? new() { Interval = delay } : null }
            );
        Run(async () =>
        {
            if (kind == "message")
            {
                await CallAsync("a", 1);
            }
            else if (kind != "declared")
            {
                var once = FunctionTimer.Once(_sim.Time.GetUtcNow() + delay);
                var batch = new Kv.KvBatch().SetTimer(new NamedTimer("t", "run", once));
                for (var i = 0; kind != "set" && i < 2 * WarmLimits.DeadlinesMax; i++)
                {
                    batch.Set($"k{i}", "x"u8, delay - TimeSpan.FromMilliseconds(100));
                }

                Assert.True((await _node.Store("b").CommitAsync(batch)).IsCommitted);
            }

            await RestartAsync();
            await _sim.DelayAsync(50_000);
            Assert.Empty(_apps.Running);
            await _sim.DelayAsync(55_000);
            Assert.Contains("b", _apps.Ran);
            Assert.Empty(_apps.Cold);
            Assert.Empty(_apps.Running);
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Idle_times_unload_early_and_warm_in_time_unless_a_timeout_is_set(bool isFixed)
    {
        _apps.Traits = _apps.Traits with { IdleTimeout = isFixed ? TimeSpan.FromMinutes(5) : null };
        _apps.Step(_sim.App("a"));
        Run(async () =>
        {
            for (var i = 0; i < 5; i++)
            {
                await CallAsync("a", 1_200);
            }

            await CallAsync("a", 290);
            Assert.Equal(isFixed, _apps.Running.Count == 1);
            await RestartAsync();
            await _sim.DelayAsync(500_000);
            Assert.Empty(_apps.Running);
            await _sim.DelayAsync(410_000);
            await CallAsync("a", 1);
            Assert.Equal(isFixed, _apps.Cold.Count == 1);
        });
    }

    [Fact]
    public void Idle_and_announced_apps_stay_within_the_memory_budget()
    {
        _sim.Settings = new() { Warming = new() { BytesMax = 250 } };
        for (var i = 0; i < 4; i++)
        {
            _apps.Step(_sim.App($"a{i}"), i < 3 ? $"a{i + 1}" : null);
        }

        Run(async () =>
        {
            await CallAsync("a0", 20);
            Assert.Equal(3, Reports.Count(report => report.Outcome == WarmOutcome.OverBudget));
            Assert.Equal((2, 200L), (_apps.Running.Count, _node.Node.Warming.Keeper.PlannedBytes));
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Failing_starts_end_after_FailuresMax_and_show_in_health(bool endsLater)
    {
        _apps.Broken = endsLater ? null : "b";
        _apps.Step(_sim.App("b"));
        Run(async () =>
        {
            for (var i = 0; i < 300; i++)
            {
                _node.Node.Warming.Keeper.Prewarm(_node.Node.Catalog.Current.Apps["b"]);
                await _sim.DelayAsync(1_000);
                _apps.Running.Clear();
            }

            Assert.Equal(WarmLimits.FailuresMax, _apps.Warmed.Count);
            Assert.Equal(WarmOutcome.Failed, Assert.Single(Reports).Outcome);
            Assert.Equal("warming", Assert.Single(_node.Node.Health.Failing).Kind.Name);
            await CallAsync("b", 1);
            Assert.Empty(_node.Node.Health.Failing);
        });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [ExpectsLog(LogId.UsageUnreadable)]
    public void Damaged_idle_times_are_ignored_and_replaced(int length)
    {
        _apps.Content = [.. Enumerable.Repeat((byte)1, length)];
        _apps.IsFull = true;
        _apps.Step(_sim.App("a"));
        Run(async () =>
        {
            await CallAsync("a", 200);
            Assert.Equal("usage_save", Assert.Single(_node.Node.Health.Failing).Kind.Name);
            _apps.IsFull = false;
            await RestartAsync();
            Assert.True(_node.Node.Catalog.Current.Apps["a"].Warmth.Usage!.LastUsedMs > 0);
        });
    }

    [Fact]
    public void A_removed_app_loses_its_measurements()
    {
        _apps.Step(_sim.App("a"), "b");
        _apps.Step(_sim.App("b"));
        Run(async () =>
        {
            await CallAsync("a", 70);
            _node.Node.Catalog.Remove("b");
            Assert.Empty(Reports);
            await RestartAsync();
            Assert.Equal(0, _node.Node.Catalog.Current.Apps["b"].Warmth.Usage!.LastUsedMs);
        });
    }

    [Fact]
    public void A_node_with_only_dotnet_functions_measures_and_stores_nothing()
    {
        _sim.Runtime.Wrap = null;
        _apps.Step(_sim.App("a"), "b");
        _apps.Step(_sim.App("b"));
        Run(async () =>
        {
            await CallAsync("a", 70);
            Assert.Null(_node.Node.Warming.Keeper.Usage);
            Assert.True(_node.Node.Warming.Monitor.IsPaused);
        });
    }

    [Fact]
    public void An_instance_whose_start_has_outlasted_its_call_stays_warm()
    {
        _apps.Step(_sim.App("a"));
        Run(async () =>
        {
            await _sim.DelayAsync(5_000);
            _apps.Running.Add((1, "a"));
            await _sim.DelayAsync(60_000);
            Assert.Single(_apps.Running);
            await _sim.DelayAsync(300_000);
            Assert.Empty(_apps.Running);
        });
    }

    [Fact]
    public void The_timer_of_a_dotnet_function_warms_the_next_app()
    {
        var slow = _sim.Runtime.Wrap!;
        _sim.Runtime.Wrap = (name, inner) => name == "a" ? inner : slow(name, inner);
        _apps
            .Step(_sim.App("a"), "b")
            .With("run", f => f with { Timer = new() { Interval = TimeSpan.FromSeconds(100) } });
        _apps.Step(_sim.App("b"));
        Run(async () =>
        {
            await _sim.DelayAsync(99_000);
            Assert.Empty(_apps.Ran);
            Assert.Equal([(1u, "b")], _apps.Running);
        });
    }

    [Fact]
    public void Expiring_keys_do_not_warm_an_app_without_timers()
    {
        _apps.Step(_sim.App("a"));
        Run(async () =>
        {
            var batch = new Kv.KvBatch();
            for (var i = 0; i < 2 * WarmLimits.DeadlinesMax; i++)
            {
                batch.Set($"k{i}", "x"u8, TimeSpan.FromSeconds(30));
            }

            Assert.True((await _node.Store("a").CommitAsync(batch)).IsCommitted);
            await _sim.DelayAsync(40_000);
            Assert.Empty(_apps.Warmed);
        });
    }

    private void Run(Func<Task> story) =>
        _sim.Loop.Run(
            async () =>
            {
                _node = await _sim.BootAsync();
                await story();
            },
            TimeSpan.FromHours(3)
        );

    private async Task CallAsync(string app, int thenSeconds)
    {
        Assert.True((await _node.CallAsync($"{app}/run")).IsCompleted);
        await _sim.DelayAsync(thenSeconds * 1000);
    }

    private async Task RestartAsync()
    {
        await _node.Node.StopAsync(default);
        await _node.Node.DisposeAsync();
        _apps.Cold.Clear();
        _apps.Warmed.Clear();
        _node = await _sim.BootAsync();
    }
}
