using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Transactions;

/// <summary>Long and large runs.</summary>
public sealed class LongRunTests
{
    private readonly Sim _sim = new();
    private int _runs;

    [Theory]
    [InlineData("plain", 1)]
    [InlineData("download", 1)]
    [InlineData("unrelated", 1)]
    [InlineData("short", 2)]
    [InlineData("point", 2)]
    [InlineData("condition", 2)]
    [InlineData("ordered", 2)]
    [InlineData("overwritten", 2)]
    [InlineData("owner", 2)]
    [InlineData("skew", 2)]
    [InlineData("indirect", 2)]
    [InlineData("message", 2)]
    public void Only_an_independent_export_ignores_a_changed_input(string kind, int runs)
    {
        _sim.App("app")
            .Function(
                "export",
                f =>
                    f.Post()
                        .Reads("in_{}")
                        .Writes("out")
                        .Writes(kind == "owner" ? "in_{}" : "log")
                        .Sends("other"),
                async call =>
                {
                    _runs++;
                    await (kind == "point" ? (Task)call.GetAsync("in_1") : call.ScanAsync("in_"));
                    var batch = new KvBatch().Set("out", "x"u8);
                    batch.Enqueue(
                        "other",
                        "x"u8.ToArray(),
                        new() { OrderingKey = kind == "ordered" ? "k" : null }
                    );
                    await call.CommitAsync(
                        kind == "condition" ? batch.RequireAbsent("in_1") : batch
                    );
                    await _sim.DelayAsync(kind == "short" ? 500 : 5_000);
                }
            )
            .Function(
                "issue",
                f =>
                    f.Post()
                        .Writes("in_{}")
                        .Writes("total")
                        .Sends(kind == "message" ? "other" : "sink"),
                call => call.SetAsync("in_1", "x")
            )
            .Function("sink", f => f.OnMessage(), _ => Task.CompletedTask)
            .Function(
                "other",
                f =>
                    _ = kind switch
                    {
                        "download" => f.OnMessage().Reads("out").Reads("in_{}"),
                        "unrelated" or "message" => f.OnMessage().Reads("out").Writes("sent"),
                        "skew" => f.OnMessage().Reads("out").Writes("in_{}"),
                        "indirect" => f.OnMessage().Reads("out").Reads("total").Writes("sent"),
                        _ => f.OnMessage(),
                    },
                _ => Task.CompletedTask
            );

        Run(async node =>
        {
            var export = node.CallAsync("app/export").AsTask();
            await _sim.DelayAsync(100);
            await node.CallAsync("app/issue");
            await node.Store("app").SetTextAsync(kind == "overwritten" ? "out" : "else", "x");

            Assert.Equal((null, runs), ((await export).Error, _runs));
        });
    }

    [Theory]
    [InlineData(20)]
    [InlineData(600)]
    public void Short_runs_do_not_count_as_long_however_long_their_conflicts_last(int runMs)
    {
        const int Conflicts = 40;
        var store = default(IKvStore);
        _sim.App("app")
            .Function(
                "short",
                f => f.Post().Reads("k").Writes("k").Timeout(TimeSpan.FromMinutes(5)),
                async call =>
                {
                    await call.GetAsync("k");
                    await _sim.DelayAsync(runMs);
                    if (++_runs <= Conflicts)
                    {
                        await store!.SetTextAsync("k", "changed");
                    }

                    await call.SetAsync("k", "last");
                }
            );

        Run(async node =>
        {
            store = node.Store("app");

            Assert.Null((await node.CallAsync("app/short")).Error);
            Assert.Equal(Conflicts + 1, _runs);
        });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(TransactionLimits.ConflictsMax)]
    public void A_long_run_gives_way_to_requests_and_then_fails_with_advice(int shortRuns)
    {
        _sim.App("app")
            .Function("add", f => f.Post().Writes("k_{}"), call => call.SetAsync(Key(), "x"))
            .Function(
                "slow",
                f => f.Post().Reads("k_{}").Writes("k_{}"),
                async call =>
                {
                    _runs++;
                    await call.GetAsync(Key());
                    await _sim.DelayAsync(_runs > shortRuns ? 4_000 : 300);
                    await call.SetAsync(Key(), "y");
                }
            );

        Run(async node =>
        {
            var slow = node.CallAsync("app/slow").AsTask();
            while (!slow.IsCompleted)
            {
                var began = _sim.Time.GetTimestamp();
                Assert.Null((await node.CallAsync("app/add")).Error);
                Assert.InRange(
                    _sim.Time.GetElapsedTime(began).TotalMilliseconds,
                    0,
                    shortRuns == 0 ? 50 : 1_050
                );
                await _sim.DelayAsync(100);
            }

            Assert.Equal(shortRuns + TransactionLimits.ConflictsMax, _runs);
            Assert.Contains("shorter runs", (await slow).Error, StringComparison.Ordinal);
        });

        // A new key for each run leads to the exclusive turn instead of a queue.
        string Key() => $"k_{(shortRuns == 0 ? 0 : _runs)}";
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void Long_runs_that_outlast_their_timeout_use_an_attempt_after_five_conflicts()
    {
        var store = default(IKvStore);
        _sim.App("app")
            .Function(
                "slow",
                f =>
                    f.OnMessage()
                        .Reads("k")
                        .Writes("k")
                        .Timeout(TimeSpan.FromSeconds(2))
                        .Retry(attempts: 1),
                async call =>
                {
                    _runs++;
                    await call.GetAsync("k");
                    await store!.SetTextAsync("k", "changed");
                    await call.SetAsync("k", "last");
                    await _sim.DelayAsync(3_000);
                }
            );

        Run(async node =>
        {
            store = node.Store("app");
            await store.CommitAsync(new KvBatch().Enqueue("slow", "x"u8.ToArray()));
            await _sim.DelayAsync(600_000);

            Assert.Equal(TransactionLimits.ConflictsMax, _runs);
        });
    }

    [Theory]
    [InlineData("in", true, InvocationStatus.Completed)]
    [InlineData("own", false, InvocationStatus.Completed)]
    [InlineData("own", true, InvocationStatus.TooManyReads)]
    public void Only_the_reads_that_a_commit_must_check_are_limited(
        string prefix,
        bool writes,
        InvocationStatus status
    )
    {
        _sim.Settings = _sim.Settings with { Kv = new() { BatchBytesMax = 8_000 } };
        _sim.App("app")
            .Function(
                "read",
                f => f.Post().Reads("in_{}").Reads("own_{}").Writes("own_{}"),
                async call =>
                {
                    for (var i = 100; i < 300; i++)
                    {
                        await call.GetAsync($"{prefix}_{i}");
                        await call.ScanAsync($"{prefix}_{i}x");
                    }

                    await (writes ? call.SetAsync("own_1", "x") : Task.CompletedTask);
                }
            );

        Run(async node => Assert.Equal(status, (await CallOnceAsync(node, "app/read")).Status));
    }

    [Theory]
    [InlineData(0, InvocationStatus.Completed)]
    [InlineData(1, InvocationStatus.TooLarge)]
    public void An_idempotent_response_is_stored_or_its_call_has_no_effect(
        int excess,
        InvocationStatus status
    )
    {
        AddLarge(TransactionLimits.LargeResultBytesMax + excess);

        Run(async node =>
        {
            var (first, second) = (
                await CallOnceAsync(node, "app/large"),
                await CallOnceAsync(node, "app/large")
            );

            Assert.Equal(
                (status, status, first.Body.Length),
                (first.Status, second.Status, second.Body.Length)
            );
            Assert.Equal(excess == 0 ? "1" : null, await node.Store("app").GetTextAsync("runs"));
        });
    }

    [Theory, ExpectsLog(Faults.Functions)]
    [InlineData(false, TransactionLimits.LargeResultBytesMax + 1, JobState.Succeeded)]
    [InlineData(true, 200_000, JobState.Succeeded)]
    [InlineData(true, TransactionLimits.LargeResultBytesMax + 1, JobState.Failed)]
    public void A_call_with_a_large_response_is_never_repeated(
        bool fails,
        int bytes,
        JobState state
    )
    {
        var (callers, store) = (0, default(IKvStore));
        AddLarge(bytes)
            .Function(
                "caller",
                f => f.OnMessage().Reads("k").Writes("k").Retry(attempts: 2),
                async call =>
                {
                    await call.SetAsync("k", await call.GetAsync("k") + "x");
                    Assert.Equal(bytes, (await call.CallAsync("app/large")).Body.Length);
                    if (++callers == 1)
                    {
                        await store!.SetTextAsync(
                            "k",
                            fails ? throw new IOException("once") : "changed"
                        );
                    }
                }
            );

        Run(async node =>
        {
            store = node.Store("app");
            var job = await node.Node.Jobs.WaitAsync(
                await node.Node.Jobs.EnqueueAsync("app/caller")
            );

            Assert.Equal((state, 1), (job!.State, _runs));
        });
    }

    [Fact]
    public void A_scan_covers_all_partitions_of_a_manifest()
    {
        var app = _sim.App("app");
        app.Partitions = 4;
        app.Function(
            "scan",
            f => f.Post().Reads("k_{}"),
            async call => Assert.Equal(20, (await call.ScanAsync("k_")).Count)
        );

        Run(async node =>
        {
            for (var i = 0; i < 20; i++)
            {
                await node.Store("app").SetTextAsync($"k_{i}", "x");
            }

            Assert.Null((await node.CallAsync("app/scan")).Error);
        });
    }

    private static ValueTask<InvocationResult> CallOnceAsync(SimNode node, string function) =>
        node.Node.Execution.Invoker.InvokeAsync(new(function) { IdempotencyKey = "once" }, default);

    private TestApp AddLarge(int bytes) =>
        _sim.App("app")
            .Answers(
                "large",
                f => f.Post().Rpc().Writes("runs"),
                async call =>
                {
                    await call.SetAsync("runs", $"{++_runs}");
                    return InvocationResult.Completed(new byte[bytes]);
                }
            );

    private void Run(Func<SimNode, Task> story) =>
        _sim.Run(async () => await story(await _sim.BootAsync()));
}
