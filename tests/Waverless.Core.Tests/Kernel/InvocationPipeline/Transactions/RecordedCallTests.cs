using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Permissions;
using Waverless.Runtime.Managed;
using Waverless.Simulation;

namespace Waverless.Transactions;

/// <summary>
/// Calls to other functions run once, even if the caller runs again after a conflict.
/// </summary>
public sealed class RecordedCallTests
{
    private readonly Sim _sim = new();
    private readonly List<string> _called = [];
    private int _callerRuns;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rerun_gets_the_recorded_response(bool isEvent)
    {
        AddCallee(CommitMode.Atomic);
        AddCaller(
            f => isEvent ? f.OnSet("in") : f.Post(),
            async call =>
            {
                var response = await call.CallAsync("app/callee", "x");
                await call.GetAsync("k");
                await _sim.DelayAsync(100);
                await call.SetAsync("out", response.Text);
            }
        );

        Tell(async node =>
        {
            var store = node.Store("app");
            var running = isEvent
                ? store.SetTextAsync("in", "x").AsTask()
                : (Task)node.CallAsync("app/caller").AsTask();
            await _sim.DelayAsync(50);
            await store.SetTextAsync("k", "changed");
            await running;
            await node.DrainedAsync("app");

            Assert.Equal(2, _callerRuns);
            Assert.Equal(["x"], _called);
            Assert.Equal("answer to x", await store.GetTextAsync("out"));
            Assert.Empty(await RecordsAsync(node));
        });
    }

    [Theory]
    [InlineData(CommitMode.Atomic, "app", 1)]
    [InlineData(CommitMode.Immediate, "app", 1)]
    [InlineData(CommitMode.Atomic, "other", 1)]
    [ExpectsLog(LogId.EventFailed)]
    public void A_later_attempt_of_the_event_gets_the_recorded_response(
        CommitMode mode,
        string app,
        int calls
    )
    {
        AddCaller(
            f => f.OnSet("in"),
            async call =>
            {
                var response = await call.CallAsync($"{app}/callee", "x");
                if (call.Invocation.Attempt < 3)
                {
                    await _sim.DelayAsync(1_000);
                    throw new IOException("not yet");
                }

                await call.SetAsync("out", response.Text);
            }
        );
        AddCallee(mode, app);

        Tell(async node =>
        {
            await node.Store("app").SetTextAsync("in", "x");
            await _sim.DelayAsync(500);
            Assert.Single(await RecordsAsync(node));
            await node.DrainedAsync("app");

            Assert.Equal(3, _callerRuns);
            Assert.Equal(calls, _called.Count);
            Assert.Equal("answer to x", await node.Store("app").GetTextAsync("out"));
            Assert.Empty(await RecordsAsync(node));
        });
    }

    [Theory]
    [InlineData(23, 1)]
    [InlineData(25, 2)]
    public void A_recorded_response_expires_after_a_day(int hoursDown, int calls)
    {
        AddCallee(CommitMode.Atomic);
        AddCaller(
            f => f.OnSet("in"),
            async call =>
            {
                var response = await call.CallAsync("app/callee", "x");
                await _sim.DelayAsync(_callerRuns == 1 ? 20_000 : 0);
                await call.SetAsync("out", response.Text);
            }
        );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("in", "x");
            await _sim.DelayAsync(1_000);
            node.Crash();
            _sim.Time.Advance(TimeSpan.FromHours(hoursDown));

            node = await _sim.BootAsync();
            await node.DrainedAsync("app");
            Assert.Equal(calls, _called.Count);
            Assert.Equal("answer to x", await node.Store("app").GetTextAsync("out"));
        });
    }

    [Fact]
    public void A_recorded_call_is_not_repeated_after_a_crash()
    {
        AddCallee(CommitMode.Atomic);
        AddCaller(
            f => f.OnSet("in"),
            async call =>
            {
                var response = await call.CallAsync("app/callee", "x");
                await _sim.DelayAsync(_callerRuns == 1 ? 20_000 : 0);
                await call.SetAsync("out", response.Text);
            }
        );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("in", "x");
            await _sim.DelayAsync(1_000);
            node.Crash();

            node = await _sim.BootAsync();
            await node.DrainedAsync("app");
            Assert.Equal(["x"], _called);
            Assert.Equal("answer to x", await node.Store("app").GetTextAsync("out"));
        });
    }

    [Fact]
    public void A_crash_between_any_two_commits_leaves_one_effect_of_the_callee()
    {
        for (var commits = 1; commits <= 6; commits++)
        {
            foreach (var isBefore in new[] { true, false })
            {
                OneEffectDespiteACrash(commits, isBefore);
            }
        }
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 1_000)]
    [InlineData(true, 0)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void A_rerun_that_makes_a_different_call_fails_as_Diverged(bool isEvent, int length)
    {
        AddCallee(CommitMode.Atomic);
        AddCaller(
            f => isEvent ? f.OnSet("in") : f.Post(),
            async call =>
            {
                await call.CallAsync("app/callee", $"run {_callerRuns}".PadLeft(length));
                await call.GetAsync("k");
                await _sim.DelayAsync(100);
                await call.SetAsync("out", "x");
            }
        );

        Tell(async node =>
        {
            var store = node.Store("app");
            if (isEvent)
            {
                await store.SetTextAsync("in", "x");
            }

            var running = isEvent ? null : node.CallAsync("app/caller").AsTask();
            await _sim.DelayAsync(50);
            await store.SetTextAsync("k", "changed");
            if (running is null)
            {
                await node.DrainedAsync("app");
                var dead = Assert.Single(await node.DeadAsync("app", "caller"));
                Assert.Contains("Diverged", dead.LastError, StringComparison.Ordinal);
            }
            else
            {
                Assert.Equal(InvocationStatus.Diverged, (await running).Status);
            }

            Assert.Single(_called);
            Assert.Null(await store.GetTextAsync("out"));
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public void Only_failed_calls_are_repeated_on_retry()
    {
        var fails = true;
        _sim.App("app")
            .Answers(
                "callee",
                f => f.Rpc(),
                call =>
                {
                    _called.Add(call.Text);
                    var length = call.Text == "long" ? TransactionLimits.SmallResultBytes + 1 : 1;
                    return new(
                        fails
                            ? InvocationResult.Fail(InvocationStatus.Failed, "not yet")
                            : InvocationResult.Completed(new byte[length])
                    );
                }
            );
        AddCaller(
            f => f.OnSet("in"),
            async call =>
            {
                var first = await call.CallAsync("app/callee", "short");
                fails = false;
                var second = await call.CallAsync("app/callee", "long");
                if (!first.IsCompleted || !second.IsCompleted || call.Invocation.Attempt < 3)
                {
                    throw new IOException("again");
                }
            }
        );

        Tell(async node =>
        {
            await node.Store("app").SetTextAsync("in", "x");
            await node.DrainedAsync("app");

            Assert.Equal(["short", "long", "short"], _called);
        });
    }

    [Fact]
    public void Concurrent_calls_are_recorded_in_start_order()
    {
        _sim.App("app")
            .Answers(
                "callee",
                f => f.Rpc(),
                async call =>
                {
                    // Calls end in the opposite order.
                    _called.Add(call.Text);
                    await _sim.DelayAsync(100 - (10 * int.Parse(call.Text)));
                    return InvocationResult.Completed(Encoding.UTF8.GetBytes($"to {call.Text}"));
                }
            );
        AddCaller(
            f => f.Post(),
            async call =>
            {
                var calls = Enumerable
                    .Range(1, 4)
                    .Select(number => call.CallAsync("app/callee", $"{number}"))
                    .ToList();
                var responses = await Task.WhenAll(calls);
                await call.GetAsync("k");
                await _sim.DelayAsync(100);
                await call.SetAsync("out", string.Join(", ", responses.Select(one => one.Text)));
            }
        );

        Tell(async node =>
        {
            var store = node.Store("app");
            var running = node.CallAsync("app/caller").AsTask();
            await _sim.DelayAsync(150);
            await store.SetTextAsync("k", "changed");
            var result = await running;

            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(2, _callerRuns);
            Assert.Equal(["1", "2", "3", "4"], _called);
            Assert.Equal("to 1, to 2, to 3, to 4", await store.GetTextAsync("out"));
        });
    }

    [Fact]
    public void A_run_that_makes_its_calls_in_another_order_fails()
    {
        AddCallee(CommitMode.Atomic);
        AddCaller(
            f => f.Post(),
            async call =>
            {
                string[] order = _callerRuns == 1 ? ["x", "y"] : ["y", "x"];
                await Task.WhenAll(order.Select(text => call.CallAsync("app/callee", text)));
                await call.GetAsync("k");
                await _sim.DelayAsync(100);
                await call.SetAsync("out", "x");
            }
        );

        Tell(async node =>
        {
            var running = node.CallAsync("app/caller").AsTask();
            await _sim.DelayAsync(50);
            await node.Store("app").SetTextAsync("k", "changed");
            var result = await running;

            Assert.Equal(InvocationStatus.Diverged, result.Status);
            Assert.Contains("in the same order", result.Error, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void A_run_with_more_than_a_thousand_calls_fails_as_TooLarge()
    {
        AddCallee(CommitMode.Atomic);
        AddCaller(
            f => f.Post(),
            async call =>
            {
                for (var i = 0; i <= TransactionLimits.CallsMax; i++)
                {
                    await call.CallAsync("app/callee", "x");
                }
            }
        );

        Tell(async node =>
        {
            var result = await node.CallAsync("app/caller");
            Assert.Equal(InvocationStatus.TooLarge, result.Status);
            Assert.Equal(TransactionLimits.CallsMax, _called.Count);
        });
    }

    [Theory]
    [InlineData(null)]
    [InlineData("text/plain")]
    public void A_recorded_call_round_trips_with_its_response(string? type)
    {
        var hash = CallLog.HashOf(FunctionAddress.Parse("a/b"), Payload.FromText("x"));
        var call = new RecordedCall(hash, InvocationResult.Completed("body"u8.ToArray(), type));
        var read = RecordedCall.Decode(call.Encode());

        Assert.Equal(hash, read!.Hash);
        Assert.Equal("body", read.Result!.Value.Text);
        Assert.Equal(type, read.Result.Value.ContentType);
        Assert.Null(RecordedCall.Decode((call with { Result = null }).Encode())!.Result);
    }

    [Fact]
    public void A_truncated_call_record_decodes_to_null()
    {
        var call = new RecordedCall(new byte[RecordedCall.HashBytes], null).Encode();
        Assert.Null(RecordedCall.Decode([]));
        Assert.Null(RecordedCall.Decode(call.AsSpan(1)));
        Assert.Null(RecordedCall.Decode(call.AsSpan(0, call.Length - 1)));
    }

    private void OneEffectDespiteACrash(int commits, bool isBefore)
    {
        var sim = new Sim(commits);
        sim.App("app")
            .Function(
                "caller",
                f => f.OnSet("in").Writes("out"),
                async call =>
                {
                    var response = await call.CallAsync("app/callee");
                    Assert.True(response.IsCompleted, response.Error);
                    await call.SetAsync("out", "x");
                }
            )
            .Function(
                "callee",
                f => f.Rpc().Reads("sum").Writes("sum"),
                async call =>
                {
                    var sum = int.Parse(await call.GetAsync("sum") ?? "0");
                    await call.SetAsync("sum", $"{sum + 1}");
                }
            );
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            var left = commits;
            Func<PartitionId, Commit, bool> crash = (_, _) => --left == 0;
            node.Engine.CrashBefore = isBefore ? crash : null;
            node.Engine.CrashAfter = isBefore ? null : crash;
            var setting = node.Store("app").SetTextAsync("in", "x").AsTask();
            await Task.WhenAny(sim.UntilAsync(() => node.IsDead), sim.DelayAsync(5_000));
            node.Crash();

            node = await sim.BootAsync();
            if (!setting.IsCompleted)
            {
                await node.Store("app").SetTextAsync("in", "x");
            }

            await node.DrainedAsync("app");
            Assert.Equal("x", await node.Store("app").GetTextAsync("out"));
            var sum = await node.Store("app").GetTextAsync("sum");
            Assert.Equal(setting.IsCompleted || isBefore || commits > 1 ? "1" : "2", sum);
        });
    }

    private void AddCallee(CommitMode mode, string app = "app") =>
        (_sim.Apps.Find(known => known.Name == app) ?? _sim.App(app)).Answers(
            "callee",
            f => f.Rpc().Writes("done_{}").Commit(mode),
            async call =>
            {
                _called.Add(call.Text);
                await call.SetAsync($"done_{_called.Count}", "x");
                return InvocationResult.Completed(Encoding.UTF8.GetBytes($"answer to {call.Text}"));
            }
        );

    private void AddCaller(
        Func<FunctionBuilder, FunctionBuilder> starts,
        Func<ScriptCall, Task> script
    ) =>
        (_sim.Apps.Find(known => known.Name == "app") ?? _sim.App("app")).Function(
            "caller",
            f => starts(f).Reads("k").Writes("out").Calls("other/callee"),
            call =>
            {
                _callerRuns++;
                return script(call);
            }
        );

    private static async Task<IReadOnlyList<KvEntry>> RecordsAsync(SimNode node)
    {
        var page = await node.Engine.ScanAsync(
            new PartitionId("app", 0),
            KvRange.Prefix("call/"),
            ReadOptions.System,
            default
        );
        return page.Entries;
    }

    private void Tell(Func<SimNode, Task> story) =>
        _sim.Run(async () => await story(await _sim.BootAsync()));
}
