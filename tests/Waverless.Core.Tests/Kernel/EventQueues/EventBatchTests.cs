using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>
/// One invocation processes several events, each of which succeeds or fails separately.
/// </summary>
public sealed class EventBatchTests
{
    private readonly Sim _sim = new();
    private readonly List<List<string>> _batches = [];
    private readonly List<int> _attempts = [];

    private void App(int events, int withinMs, Func<ScriptCall, EventBatch, Task> script) =>
        _sim.App("app")
            .Function(
                "on",
                f =>
                    f.OnSet("in_{}")
                        .Reads("out_{}")
                        .Writes("out_{}")
                        .Batch(events, TimeSpan.FromMilliseconds(withinMs)),
                async call =>
                {
                    var batch = call.Invocation.Batch!;
                    _batches.Add([.. batch.Events.Select(item => item.Key.ToString()!)]);
                    _attempts.AddRange(batch.Events.Select(item => item.Attempt));
                    await script(call, batch);
                }
            );

    private static async Task SetAllAsync(SimNode node, params string[] keys)
    {
        foreach (var key in keys)
        {
            await node.Store("app").SetTextAsync(key, "x");
        }
    }

    [Fact]
    public void A_full_batch_starts_immediately_and_the_remaining_events_run_later()
    {
        App(4, 500, (_, _) => Task.CompletedTask);
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var began = _sim.Time.GetUtcNow();
            await SetAllAsync(node, "in_1", "in_2", "in_3", "in_4", "in_5", "in_6");
            await _sim.UntilAsync(() => _batches.Count == 1);
            Assert.True(_sim.Time.GetUtcNow() - began < TimeSpan.FromMilliseconds(300));
            await node.DrainedAsync("app");

            Assert.Equal([4, 2], _batches.Select(batch => batch.Count));
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Fact]
    public void A_batch_without_a_wait_time_takes_the_available_events()
    {
        App(100, 0, async (_, _) => await _sim.DelayAsync(50));
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var batch = new KvBatch();
            for (var i = 0; i < 250; i++)
            {
                batch.Set($"in_{i}", "x"u8);
            }

            await node.Store("app").CommitAsync(batch);
            await node.DrainedAsync("app");
            Assert.Equal(250, _batches.Sum(events => events.Count));
            Assert.InRange(_batches.Count, 3, 5);
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public void Only_the_failed_event_and_later_ones_of_its_key_run_again()
    {
        var failed = false;
        App(
            6,
            100,
            async (call, batch) =>
            {
                foreach (var (index, item) in batch.Events.Index())
                {
                    if (!batch.Succeeded(index))
                    {
                        continue;
                    }

                    batch.Begin(item);
                    await call.SetAsync($"out_{item.Id.Revision}", item.Key.ToString()!);
                    if (!failed && item.Key.ToString() == "in_a")
                    {
                        failed = true;
                        item.Fail("not now");
                        Assert.Null(await call.GetAsync($"out_{item.Id.Revision}"));
                    }
                }
            }
        );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SetAllAsync(node, "in_b", "in_a", "in_c", "in_a", "in_b", "in_a");
            await _sim.UntilAsync(() => _batches.Count == 1);
            await _sim.DelayAsync(20);
            Assert.Equal("in_b", await node.Store("app").GetTextAsync("out_1"));
            Assert.Null(await node.Store("app").GetTextAsync("out_2"));
            Assert.Equal("in_c", await node.Store("app").GetTextAsync("out_3"));
            Assert.Null(await node.Store("app").GetTextAsync("out_4"));
            Assert.Equal("in_b", await node.Store("app").GetTextAsync("out_5"));
            Assert.Equal(3, node.Node.Backlog.Of("app"));
            await node.DrainedAsync("app");

            Assert.Equal(["in_b", "in_a", "in_c", "in_a", "in_b", "in_a"], _batches[0]);
            Assert.Equal(["in_a"], _batches[1]);
            Assert.All(_batches.Skip(2).SelectMany(keys => keys), key => Assert.Equal("in_a", key));
            Assert.Equal([1, 1, 1, 1, 1, 1, 2, 1, 1], _attempts);
            Assert.Equal("in_a", await node.Store("app").GetTextAsync("out_6"));
            Assert.Empty(await node.DeadAsync("app", "on"));
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.BatchFailed)]
    public void A_failed_batch_reruns_its_events_individually_without_using_an_attempt()
    {
        App(
            5,
            100,
            async (call, batch) =>
            {
                await call.SetAsync("out_sum", $"{batch.Events.Count}");
                if (batch.Events.Any(item => item.Key.ToString() == "in_bad"))
                {
                    throw new InvalidOperationException("trap");
                }

                foreach (var item in batch.Events)
                {
                    batch.Begin(item);
                    await call.SetAsync($"out_{item.Id.Revision}", "x");
                }
            }
        );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SetAllAsync(node, "in_1", "in_2", "in_bad", "in_2", "in_5");
            await node.DrainedAsync("app");

            Assert.Equal(5, _batches[0].Count);
            Assert.All(_batches.Skip(1), batch => Assert.Single(batch));
            Assert.Equal(1 + 4 + 5, _batches.Count);
            Assert.All(_attempts.Take(10), attempt => Assert.Equal(1, attempt));
            var dead = Assert.Single(await node.DeadAsync("app", "on"));
            Assert.Equal(5, dead.Attempt);
            foreach (var revision in new[] { 1, 2, 4, 5 })
            {
                Assert.Equal("x", await node.Store("app").GetTextAsync($"out_{revision}"));
            }
        });
    }

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused)]
    public void A_batch_whose_commit_is_rejected_as_storage_full_uses_no_attempt()
    {
        App(10, 50, (_, _) => Task.CompletedTask);
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var refused = 0;
            await SetAllAsync(node, "in_1", "in_1", "in_2", "in_1");
            node.Engine.Fault = (_, commit) =>
                commit.CompletionCount > 0 && ++refused <= 3
                    ? CommitResult.Rejected(CommitRejection.StorageFull, "simulated")
                    : null;
            await node.DrainedAsync("app");
            Assert.All(_attempts, attempt => Assert.Equal(1, attempt));
            Assert.Empty(await node.DeadAsync("app", "on"));
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [ExpectsLog(LogId.EventFailed, LogId.BatchFailed)]
    public void Effects_of_atomic_batches_happen_once_across_failures_and_crashes(int seed)
    {
        var sim = new Sim(seed) { Settings = new() { Events = new() { LaneMemoryMax = 16 } } };
        sim.App("app")
            .Function(
                "on",
                f =>
                    f.OnSet("in_{}")
                        .Reads("sum_{}")
                        .Writes("sum_{}")
                        .Retry(attempts: 100, longest: TimeSpan.FromMilliseconds(50))
                        .Batch(8, TimeSpan.FromMilliseconds(10)),
                async call =>
                {
                    var batch = call.Invocation.Batch!;
                    foreach (var (index, item) in batch.Events.Index())
                    {
                        if (!batch.Succeeded(index))
                        {
                            continue;
                        }

                        batch.Begin(item);
                        var sum = $"sum_{item.Key.ToString()!["in_".Length..]}";
                        var before = int.Parse(await call.GetAsync(sum) ?? "0");
                        await call.SetAsync(sum, (before + 1).ToString());
                        if (sim.Random.Next(6) == 0)
                        {
                            item.Fail("simulated");
                        }
                    }

                    if (sim.Random.Next(10) == 0)
                    {
                        throw new InvalidOperationException("simulated");
                    }
                }
            );
        sim.Run(async () =>
        {
            var set = 0;
            var node = await sim.BootAsync();
            for (var boot = 0; boot < 3; boot++)
            {
                for (var i = 0; i < 60; i++)
                {
                    await node.Store("app").SetTextAsync($"in_{sim.Random.Next(5)}", "x");
                    set++;
                }

                await sim.DelayAsync(sim.Random.Next(100));
                node.Crash();
                node = await sim.BootAsync();
            }

            await node.DrainedAsync("app");
            var sums = 0;
            for (var i = 0; i < 5; i++)
            {
                sums += int.Parse(await node.Store("app").GetTextAsync($"sum_{i}") ?? "0");
            }

            Assert.Equal(set, sums);
            Assert.Empty(await node.DeadAsync("app", "on"));
        });
    }

    [Fact]
    public void Each_event_of_a_batch_can_read_and_delete_its_own_key()
    {
        var values = new List<string?>();
        _sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in_{}").Deletes("in_{}").Batch(4, TimeSpan.FromMilliseconds(50)),
                async call =>
                {
                    foreach (var item in call.Invocation.Batch!.Events)
                    {
                        call.Invocation.Batch.Begin(item);
                        values.Add(await call.GetAsync(item.Key.ToString()!));
                        await call.DeleteAsync(item.Key.ToString()!);
                    }

                    await Assert.ThrowsAsync<InvocationRefusedException>(() =>
                        call.GetAsync("in_1")
                    );
                }
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SetAllAsync(node, "in_1", "in_2", "in_3");
            await node.DrainedAsync("app");
            Assert.Equal(["x", "x", "x"], values);
            foreach (var key in new[] { "in_1", "in_2", "in_3" })
            {
                Assert.Null(await node.Store("app").GetTextAsync(key));
            }
        });
    }

    [Fact]
    public void A_batch_with_a_conflict_reruns_as_a_whole()
    {
        SimNode? node = null;
        App(
            3,
            100,
            async (call, batch) =>
            {
                var rate = await call.GetAsync("out_rate");
                if (_batches.Count == 1)
                {
                    await node!.Store("app").SetTextAsync("out_rate", "2");
                }

                foreach (var item in batch.Events)
                {
                    batch.Begin(item);
                    await call.SetAsync($"out_{item.Id.Revision}", rate ?? "1");
                    if (_batches.Count == 1 && item == batch.Events[2])
                    {
                        item.Fail("only in the run that did not count");
                    }
                }
            }
        );
        _sim.Run(async () =>
        {
            node = await _sim.BootAsync();
            await SetAllAsync(node, "in_1", "in_2", "in_3");
            await node.DrainedAsync("app");

            Assert.Equal([3, 3], _batches.Select(batch => batch.Count));
            Assert.All(_attempts, attempt => Assert.Equal(1, attempt));
            foreach (var revision in new[] { 1, 2, 3 })
            {
                Assert.Equal("2", await node.Store("app").GetTextAsync($"out_{revision}"));
            }
        });
    }

    [Fact]
    public void Failing_an_event_with_writes_throws_once_the_next_event_has_begun()
    {
        string? refused = null;
        App(
            2,
            100,
            async (call, batch) =>
            {
                batch.Begin(batch.Events[0]);
                await call.SetAsync("out_1", "x");
                batch.Begin(batch.Events[1]);
                var late = Assert.Throws<InvalidOperationException>(() =>
                    batch.Events[0].Fail("late")
                );
                refused = late.Message;
                Assert.Throws<InvalidOperationException>(() => batch.Begin(batch.Events[0]));
                var foreign = new FunctionEvent(
                    new EventRecord { Kind = EventKind.KeySet },
                    default
                );
                Assert.Throws<InvalidOperationException>(() => foreign.Fail("no window"));
                Assert.Throws<InvalidOperationException>(() => batch.Begin(foreign));
            }
        );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SetAllAsync(node, "in_1", "in_2");
            await node.DrainedAsync("app");
            Assert.StartsWith("The event has written data", refused, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Events_of_an_awaited_cascade_are_not_batched_with_other_events()
    {
        App(10, 50, (_, _) => Task.CompletedTask);
        _sim.Apps[0]
            .Function(
                "root",
                f => f.Rpc().Writes("in_{}"),
                async call => await call.SetAsync($"in_{call.Text}", "x")
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("in_0", "x");
            var responses = await Task.WhenAll(
                node.CallAsync("app/root", "1", cascade: true).AsTask(),
                node.CallAsync("app/root", "2", cascade: true).AsTask()
            );
            Assert.All(responses, response => Assert.True(response.Cascade!.IsFinished));
            Assert.All(responses, response => Assert.Equal(2, response.Cascade!.Invocations));
            await node.DrainedAsync("app");
            Assert.All(_batches, batch => Assert.Single(batch));
        });
    }

    [Fact]
    public void A_runtime_without_batch_support_rejects_an_app_that_declares_batches()
    {
        App(2, 100, (_, _) => Task.CompletedTask);
        _sim.Runtime.Traits = new(InstanceKind.Owned, false, CommitMode.Immediate);
        _sim.Run(async () =>
        {
            var refused = await Assert.ThrowsAsync<AppRejectedException>(() => _sim.BootAsync());
            Assert.Contains("'batch'", refused.Message, StringComparison.Ordinal);
        });
    }
}
