using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Transactions;

/// <summary>Reruns of functions after conflicts, and their limits.</summary>
public sealed class RerunTests
{
    private readonly Sim _sim = new();
    private readonly List<int> _attempts = [];

    [Fact]
    public void Fifty_concurrent_increments_of_one_key_lose_no_update()
    {
        AddCounter(f => f.Post(), () => _sim.Random.Next(30));

        Tell(async node =>
        {
            node.Engine.Delay = () => _sim.Random.Next(10);
            var calls = Enumerable.Range(0, 50).Select(_ => node.CallAsync("app/add").AsTask());
            Assert.All(await Task.WhenAll(calls), result => Assert.True(result.IsCompleted));

            Assert.Equal("50", await node.Store("app").GetTextAsync("sum"));
            Assert.True(_attempts.Count > 50, "there were no conflicts");
            Assert.True(node.Node.Execution.Contention.CommitRights.IsEmpty);
        });
    }

    [Fact]
    public void An_event_reruns_after_a_conflict_without_using_an_attempt()
    {
        AddCounter(f => f.OnSet("in_{}"), () => _sim.Random.Next(30));

        Tell(async node =>
        {
            for (var i = 0; i < 30; i++)
            {
                await node.Store("app").SetTextAsync($"in_{i}", "x");
            }

            await node.DrainedAsync("app");
            Assert.Equal("30", await node.Store("app").GetTextAsync("sum"));
            Assert.True(_attempts.Count > 30, "there were no conflicts");
            Assert.All(_attempts, attempt => Assert.Equal(1, attempt));
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Fact]
    public void An_invocation_gets_priority_over_other_functions_after_five_conflicts()
    {
        // Each run reads another key, so that queueing for the key of the last conflict does not help.
        var slowRuns = 0;
        _sim.App("app")
            .Function(
                "add",
                f => f.Post().Reads("sum").Writes("sum").Writes("k_{}"),
                async call =>
                {
                    await call.SetAsync(
                        "sum",
                        $"{int.Parse(await call.GetAsync("sum") ?? "0") + 1}"
                    );
                    await call.SetAsync($"k_{slowRuns}", "x");
                }
            )
            .Function(
                "slow",
                f => f.Post().Reads("k_{}").Writes("seen"),
                async call =>
                {
                    slowRuns++;
                    var sum = await call.GetAsync($"k_{slowRuns}");
                    await _sim.DelayAsync(200);
                    await call.SetAsync("seen", sum ?? "");
                }
            );

        Tell(async node =>
        {
            var slow = node.CallAsync("app/slow").AsTask();
            var adding = new List<Task<InvocationResult>>();
            while (!slow.IsCompleted)
            {
                adding.Add(node.CallAsync("app/add").AsTask());
                await _sim.DelayAsync(50);
            }

            // Five runs with conflicts, and one during which other functions had to wait.
            Assert.True((await slow).IsCompleted, (await slow).Error);
            Assert.InRange(
                slowRuns,
                TransactionLimits.ConflictsMax + 1,
                TransactionLimits.ConflictsMax + 2
            );
            Assert.All(await Task.WhenAll(adding), result => Assert.True(result.IsCompleted));
            Assert.Equal($"{adding.Count}", await node.Store("app").GetTextAsync("sum"));
        });
    }

    [Fact]
    public void An_invocation_in_constant_conflict_with_host_writes_reruns_until_its_deadline()
    {
        AddCounter(f => f.Post(), () => 60);

        Tell(async node =>
        {
            var running = node.CallAsync("app/add", timeout: TimeSpan.FromSeconds(3)).AsTask();
            for (var i = 0; !running.IsCompleted; i++)
            {
                await node.Store("app").SetTextAsync("sum", $"{i}");
                await _sim.DelayAsync(20);
            }

            Assert.Equal(InvocationStatus.Conflict, (await running).Status);
            Assert.Contains("app/add", (await running).Error, StringComparison.Ordinal);
            Assert.True(_attempts.Count > TransactionLimits.ConflictsMax + 2);
            Assert.True(node.Node.Execution.Contention.CommitRights.IsEmpty);

            var after = await node.CallAsync("app/add");
            Assert.True(after.IsCompleted, after.Error);
        });
    }

    [Fact]
    public void An_invocation_with_priority_does_not_deadlock_on_nested_calls_or_locks()
    {
        // The function with priority calls a function that commits in the same partition, and
        // requests a lock whose holder waits for the priority to end.
        var app = _sim.App("app");
        app.Function(
            "outer",
            f => f.Post().Reads("sum").Writes("seen").Writes("k"),
            async call =>
            {
                await call.GetAsync("sum");
                await _sim.DelayAsync(40);
                var inner = await call.CallAsync("app/inner");
                Assert.True(inner.IsCompleted, inner.Error);
                await call.LockAsync("k");
                await call.SetAsync("seen", "x");
            }
        );
        app.Function(
            "inner",
            f => f.Rpc().Writes("inner_{}"),
            call => call.SetAsync($"inner_{_sim.Random.Next(1_000)}", "x")
        );
        app.Function(
            "holder",
            f => f.Post().Writes("k"),
            async call =>
            {
                await call.LockAsync("k");
                await _sim.DelayAsync(30);
                await call.SetAsync("k", "x");
            }
        );

        Tell(async node =>
        {
            var outers = Enumerable
                .Range(0, 4)
                .Select(_ => node.CallAsync("app/outer").AsTask())
                .ToList();
            var others = new List<Task<InvocationResult>>();
            for (var i = 0; i < 20; i++)
            {
                await node.Store("app").SetTextAsync("sum", $"{i}");
                others.Add(node.CallAsync("app/holder").AsTask());
                await _sim.DelayAsync(30);
            }

            Assert.All(
                await Task.WhenAll(outers.Concat(others)),
                result => Assert.True(result.IsCompleted, result.Error)
            );
        });
    }

    [Theory]
    [InlineData("throw", InvocationStatus.Failed)]
    [InlineData("late", InvocationStatus.TimedOut)]
    public void A_failed_invocation_commits_nothing_and_holds_no_priority(
        string how,
        InvocationStatus status
    )
    {
        _sim.App("app")
            .Function(
                "fail",
                f => f.Post().Reads("k_{}").Writes("k_{}"),
                async call =>
                {
                    await call.GetAsync("k_a");
                    await call.SetAsync("k_a", "x");
                    await call.ScanAsync("k_");
                    if (how == "throw")
                    {
                        throw new IOException("after all");
                    }

                    await _sim.DelayAsync(500);
                    throw new InvocationRefusedException(InvocationStatus.TimedOut, "late");
                }
            );

        Tell(async node =>
        {
            var result = await node.CallAsync("app/fail", timeout: TimeSpan.FromMilliseconds(300));

            Assert.Equal(status, result.Status);
            Assert.Equal(0, node.Engine.Commits);
            Assert.True(node.Node.Execution.Contention.CommitRights.IsEmpty);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_pages_of_one_scan_count_as_one_range(bool reverse)
    {
        var seen = 0;
        _sim.App("app")
            .Function(
                "scan",
                f => f.Post().Reads("k_{}").Writes("n"),
                async call =>
                {
                    var range = KvRange.Prefix("k_", 1) with { Reverse = reverse };
                    while (true)
                    {
                        var page = await call.Host.ScanAsync(range, call.Cancellation);
                        seen += page.Entries.Count;
                        if (page.Next is not { } next)
                        {
                            break;
                        }

                        range = range.ContinueAt(next);
                    }

                    await call.SetAsync("n", $"{seen}");
                }
            );

        Tell(async node =>
        {
            var batch = new KvBatch();
            for (var i = 0; i < 100; i++)
            {
                batch.Set($"k_{i}", "x"u8);
            }

            await node.Store("app").CommitAsync(batch);
            var result = await node.CallAsync("app/scan");
            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(100, seen);
        });
    }

    private void AddCounter(
        Func<Runtime.Managed.FunctionBuilder, Runtime.Managed.FunctionBuilder> starts,
        Func<int> milliseconds
    ) =>
        _sim.App("app")
            .Function(
                "add",
                f => starts(f).Reads("sum").Writes("sum"),
                async call =>
                {
                    _attempts.Add(call.Invocation.Attempt);
                    var sum = int.Parse(await call.GetAsync("sum") ?? "0");
                    if (milliseconds() is > 0 and var wait)
                    {
                        await _sim.DelayAsync(wait);
                    }

                    await call.SetAsync("sum", $"{sum + 1}");
                }
            );

    private void Tell(Func<SimNode, Task> story) =>
        _sim.Run(async () => await story(await _sim.BootAsync()));
}
