using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Transactions;

/// <summary>Functions queue for the keys on which they have had conflicts.</summary>
public sealed class HotKeyTests
{
    private const int Callers = 8;

    private readonly Sim _sim = new();
    private readonly TestApp _app;
    private SimNode _node = null!;
    private int _runs;

    public HotKeyTests() => _app = _sim.App("app");

    [Theory]
    [InlineData("", IsolationMode.Serializable)]
    [InlineData("keys", IsolationMode.Serializable)]
    [InlineData("scan", IsolationMode.Serializable)]
    [InlineData("call", IsolationMode.Serializable)]
    [InlineData("slow", IsolationMode.Serializable)]
    [InlineData("keys", IsolationMode.Snapshot)]
    [InlineData("scan", IsolationMode.Snapshot)]
    public void Each_call_on_a_hot_key_runs_once(string shape, IsolationMode isolation)
    {
        _app.Function("inner", f => f.Rpc().Writes("log"), call => call.SetAsync("log", "x"));
        Add(
            "add",
            async call =>
            {
                if (shape == "keys")
                {
                    await call.GetAsync("k_x");
                    await call.GetAsync("k_y");
                }
                else if (shape == "scan")
                {
                    await call.ScanAsync("k_x");
                }

                await IncrementAsync(call, "k_a", shape == "slow" ? 2_000 : 50);
                await (shape == "call" ? call.CallAsync("app/inner") : (Task)call.GetAsync("k_z"));
            },
            isolation
        );

        Tell(async () =>
        {
            Assert.InRange(await CrowdAsync("add"), Callers + 1, 2 * Callers);
            Assert.Equal(Callers, await CrowdAsync("add"));
            Assert.Equal($"{2 * Callers}", await GetAsync("k_a"));
        });
    }

    [Fact]
    public void Readers_and_writers_of_other_keys_do_not_wait_for_a_hot_key()
    {
        Add("add", call => IncrementAsync(call, "k_a"));
        Add("other", call => IncrementAsync(call, "k_b", 0));
        Add("read", call => call.GetAsync("k_a"));

        Tell(async () =>
        {
            var crowd = CrowdAsync("add");
            while (!crowd.IsCompleted)
            {
                var before = _sim.Time.Elapsed;
                await CallAsync("other");
                await CallAsync("read");
                Assert.Equal(before, _sim.Time.Elapsed);
                await _sim.DelayAsync(7);
            }

            await crowd;
        });
    }

    [Fact]
    public void Two_hot_keys_in_either_order_cause_no_deadlock_and_no_further_reruns()
    {
        Add(
            "both",
            async call =>
            {
                var isEven = int.Parse(call.Text) % 2 == 0;
                await IncrementAsync(call, isEven ? "k_a" : "k_b", 5);
                await IncrementAsync(call, isEven ? "k_b" : "k_a", 5);
            }
        );

        Tell(async () =>
        {
            var before = _sim.Time.Elapsed;
            await CrowdAsync("both");
            await CrowdAsync("both");
            Assert.Equal(Callers, await CrowdAsync("both"));
            Assert.InRange((_sim.Time.Elapsed - before).TotalSeconds, 0, 0.9);
            Assert.Equal($"{3 * Callers}", await GetAsync("k_a"));
            Assert.Equal($"{3 * Callers}", await GetAsync("k_b"));
        });
    }

    [Theory]
    [InlineData(IsolationMode.Serializable, false)]
    [InlineData(IsolationMode.Serializable, true)]
    [InlineData(IsolationMode.Snapshot, false)]
    [InlineData(IsolationMode.Snapshot, true)]
    public void Reads_before_and_after_a_wait_see_the_same_state(IsolationMode mode, bool scans)
    {
        var isHot = false;
        Add(
            "add",
            async call =>
            {
                var earlier =
                    !isHot ? 0
                    : scans ? (await call.ScanAsync("k_n")).Count
                    : int.Parse(await call.GetAsync("k_copy") ?? "0");
                var next = await IncrementAsync(call, "k_a");
                Assert.True(!isHot || next == earlier + 1, $"read {earlier} and {next - 1}");
                await call.SetAsync("k_copy", $"{next}");
                await call.SetAsync($"k_n{next}", "x");
            },
            mode
        );

        Tell(async () =>
        {
            await CrowdAsync("add");
            isHot = true;
            await CrowdAsync("add");
            Assert.Equal($"{2 * Callers}", await GetAsync("k_a"));
        });
    }

    [Fact]
    public void A_slow_scan_commits_in_its_second_run_while_other_functions_insert()
    {
        _app.Function(
            "put",
            f => f.Post().Writes("k_{}"),
            call => call.SetAsync($"k_n{call.Text}", "x")
        );
        Add(
            "count",
            async call =>
            {
                var keys = await call.ScanAsync("k_n");
                await _sim.DelayAsync(200);
                await call.SetAsync("k_count", $"{keys.Count}");
            }
        );

        Tell(async () =>
        {
            List<Task> calls = [CallAsync("count")];
            while (!calls[0].IsCompleted)
            {
                calls.Add(CallAsync("put", calls.Count));
                await _sim.DelayAsync(30);
            }

            await Task.WhenAll(calls.ToArray());
            Assert.Equal(2, _runs);
        });
    }

    [Fact]
    public void A_function_that_has_stopped_writing_a_hot_key_runs_in_parallel_again()
    {
        Add(
            "init",
            async call =>
            {
                var isNew = await call.GetAsync("k_a") is null;
                await _sim.DelayAsync(50);
                await call.SetAsync(isNew ? "k_a" : $"k_{call.Text}", "x");
            }
        );

        Tell(async () =>
        {
            await CrowdAsync("init");
            var before = _sim.Time.Elapsed;
            await CrowdAsync("init");
            Assert.InRange((_sim.Time.Elapsed - before).TotalMilliseconds, 50, 99);
        });
    }

    [Fact]
    public void A_called_function_does_not_wait_for_the_turn_of_its_caller()
    {
        Add("inner", call => IncrementAsync(call, "k_a", 1));
        Add(
            "outer",
            async call =>
            {
                await IncrementAsync(call, "k_a", 1);
                Assert.True((await call.CallAsync("app/inner")).IsCompleted);
            }
        );

        Tell(async () =>
        {
            var before = _sim.Time.Elapsed;
            await CrowdAsync("outer");
            await CrowdAsync("outer");
            Assert.InRange((_sim.Time.Elapsed - before).TotalSeconds, 0, 0.9);
            Assert.Equal($"{4 * Callers}", await GetAsync("k_a"));
        });
    }

    [Fact]
    public void A_run_that_hangs_loses_its_turn_and_no_update()
    {
        Add("add", call => IncrementAsync(call, "k_a", call.Text == "-1" ? 5_000 : 10));

        Tell(async () =>
        {
            await CrowdAsync("add");
            var hanging = CallAsync("add", -1);
            var hurried = await _node.CallAsync("app/add", timeout: TimeSpan.FromMilliseconds(500));
            Assert.Equal(InvocationStatus.Conflict, hurried.Status);
            Assert.Contains("did not get its turn", hurried.Error, StringComparison.Ordinal);

            await CrowdAsync("add");
            Assert.False(hanging.IsCompleted);
            await hanging;
            Assert.Equal($"{(2 * Callers) + 1}", await GetAsync("k_a"));
        });
    }

    [Theory]
    [InlineData("read")]
    [InlineData("held")]
    [InlineData("call")]
    public void A_call_that_locks_after_its_read_does_not_starve(string shape)
    {
        var runs = new Dictionary<Invocation, int>();
        _app.Function("inner", f => f.Rpc().Writes("k_l"), call => call.LockAsync("k_l"));
        Add(
            "add",
            async call =>
            {
                runs[call.Invocation] = runs.GetValueOrDefault(call.Invocation) + 1;
                if (shape == "held")
                {
                    await call.LockAsync("k_h", LockMode.Read);
                }

                await IncrementAsync(call, "k_a", 0);
                await (shape == "call" ? call.CallAsync("app/inner") : Task.CompletedTask);
                await call.LockAsync("k_l");
                await _sim.DelayAsync(50);
            }
        );

        Tell(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => RepeatAsync()).ToArray());

            Assert.Equal($"{20 * Callers}", await GetAsync("k_a"));
            Assert.InRange(runs.Values.Max(), 2, 3);
        });

        async Task RepeatAsync()
        {
            for (var i = 0; i < 20; i++)
            {
                await CallAsync("add");
            }
        }
    }

    [Fact]
    public void A_run_loses_its_turn_if_its_callee_waits_for_a_lock()
    {
        _app.Function("inner", f => f.Rpc().Writes("k_l"), call => call.LockAsync("k_l"));
        Add(
            "add",
            async call =>
            {
                await (call.Text == "-1" ? call.LockAsync("k_l") : Task.CompletedTask);
                await _sim.DelayAsync(call.Text == "-1" ? 10 : 1);
                await IncrementAsync(call, "k_a");
                await (call.Text == "-2" ? call.CallAsync("app/inner") : Task.CompletedTask);
            }
        );

        Tell(async () =>
        {
            await CrowdAsync("add");
            var before = _sim.Time.Elapsed;

            await Task.WhenAll(CallAsync("add", -1), CallAsync("add", -2));

            Assert.InRange((_sim.Time.Elapsed - before).TotalMilliseconds, 100, 300);
            Assert.Equal($"{Callers + 2}", await GetAsync("k_a"));
        });
    }

    [Fact]
    public void A_cancelled_call_leaves_the_queue_and_writes_nothing()
    {
        Add("add", call => IncrementAsync(call, "k_a"));

        Tell(async () =>
        {
            await CrowdAsync("add");
            var crowd = CrowdAsync("add");
            using var caller = new CancellationTokenSource(
                TimeSpan.FromMilliseconds(70),
                _sim.Time
            );

            Assert.False((await _node.CallAsync("app/add", ct: caller.Token)).IsCompleted);

            Assert.False(crowd.IsCompleted);
            await crowd;
            Assert.Equal($"{2 * Callers}", await GetAsync("k_a"));
        });
    }

    [Fact]
    public void Events_in_a_queue_longer_than_their_timeout_use_no_attempts()
    {
        _app.Function(
            "add",
            f => f.OnSet("in_{}").Reads("k_a").Writes("k_a"),
            call =>
            {
                Assert.Equal(1, call.Invocation.Attempt);
                return IncrementAsync(call, "k_a", 3_000);
            }
        );

        Tell(async () =>
        {
            for (var i = 0; i < 30; i++)
            {
                await _node.Store("app").SetTextAsync($"in_{i}", "x");
            }

            await _node.DrainedAsync("app");
            Assert.Equal("30", await GetAsync("k_a"));
        });
    }

    [Fact]
    public void Hot_keys_and_ranges_are_bounded_and_cool_down()
    {
        Add("add", call => IncrementAsync(call, "k_a"));

        Tell(async () =>
        {
            var (hot, other) = (_node.Node.Execution.Contention.Hot, new PartitionId("other", 0));
            for (var i = 0; i <= TransactionLimits.HotKeysMax; i++)
            {
                hot.RecordConflict(other, new KeyScope($"{i}"), "f", HoldMode.Update, default);
            }

            for (var i = 0; i <= TransactionLimits.HotRangesMax; i++)
            {
                hot.RecordConflict(other, new KeyScope($"{i}a", $"{i}b"), "f", null, default);
            }

            await CrowdAsync("add");
            Assert.Equal($"{Callers}", await GetAsync("k_a"));
            Assert.Equal(TransactionLimits.HotKeysMax + TransactionLimits.HotRangesMax, hot.Count);

            await _sim.DelayAsync(20_000);
            await CallAsync("add");
            Assert.Equal(0, hot.Count);
        });
    }

    private void Add(
        string name,
        Func<ScriptCall, Task> script,
        IsolationMode isolation = IsolationMode.Serializable
    ) =>
        _app.Function(
            name,
            f => f.Post().Rpc().Reads("k_{}").Writes("k_{}").Isolation(isolation),
            call =>
            {
                _runs++;
                return script(call);
            }
        );

    private async Task<int> IncrementAsync(ScriptCall call, string key, int milliseconds = 50)
    {
        var next = int.Parse(await call.GetAsync(key) ?? "0") + 1;
        await (milliseconds > 0 ? _sim.DelayAsync(milliseconds) : Task.CompletedTask);
        await call.SetAsync(key, $"{next}");
        return next;
    }

    /// <summary>Makes concurrent calls, and returns the number of their runs.</summary>
    private async Task<int> CrowdAsync(string function)
    {
        var before = _runs;
        await Task.WhenAll(
            Enumerable.Range(0, Callers).Select(i => CallAsync(function, i)).ToArray()
        );
        return _runs - before;
    }

    private async Task CallAsync(string function, int payload = 0)
    {
        var result = await _node.CallAsync($"app/{function}", $"{payload}");
        Assert.True(result.IsCompleted, result.Error);
    }

    private async Task<string?> GetAsync(string key) => await _node.Store("app").GetTextAsync(key);

    private void Tell(Func<Task> story) =>
        _sim.Run(async () =>
        {
            _node = await _sim.BootAsync();
            await story();
        });
}
