using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Kv.Messages;

/// <summary>Ordered sends to partitions that are slow, paused, failing or down.</summary>
public sealed class SendOrderTests
{
    private static readonly MessageOptions Ordered = new() { OrderingKey = "k" };
    private static readonly CommitResult Full = CommitResult.Rejected(
        CommitRejection.StorageFull,
        "simulated"
    );

    private readonly Sim _sim = new();
    private readonly Dictionary<string, List<int>> _received = new() { ["a"] = [], ["b"] = [] };

    public SendOrderTests() => AddApps(_sim.App);

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused, LogId.DeliveryLate)]
    public void A_failing_receiver_delays_one_send_and_other_receivers_keep_their_order() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var (store, since) = (node.Store("from"), _sim.Time.GetTimestamp());
            node.Engine.Fault = (p, _) => p.App == "a" ? Full : null;
            for (var n = 0; n < 300; n++)
            {
                Assert.True((await store.CommitAsync(Indirect("a", n))).IsCommitted);
                await store.CommitAsync(n % 2 == 0 ? Indirect("b", n) : Direct("b", n));
            }

            Assert.InRange(_sim.Time.GetElapsedTime(since) / SendOrder.DeliveryTimeout, 1, 1.1);
            await AssertReceivedAsync("b", 300);
            await _sim.UntilAsync(() =>
                node.Node.Health.Failing.Any(work => work.Kind == QueueWork.Outbox)
            );

            node.Engine.Fault = null;
            await AssertReceivedAsync("a", 300);
            DelayDeliveries(node);
            await store.CommitAsync(Indirect("a", 300));
            await store.CommitAsync(Direct("a", 301));
            await AssertReceivedAsync("a", 302);
            Assert.Empty(node.Node.Health.Failing);
        });

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(20)]
    [InlineData(45)]
    [ExpectsLog(LogId.BookkeepingRefused, LogId.DeliveryLate)]
    public void A_late_send_succeeds_and_the_next_send_of_its_key_waits_or_stores_nothing(
        int seconds
    ) =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var store = node.Store("from");
            RefuseDeliveries(node, TimeSpan.FromSeconds(seconds));
            Assert.True((await store.CommitAsync(Indirect("a", 0))).IsCommitted);

            var result = await store.CommitAsync(Direct("a", 1));
            if (seconds > 30)
            {
                Assert.Equal(CommitRejection.Unavailable, result.Rejection);
                result = await store.CommitAsync(Direct("a", 1));
            }

            Assert.True(result.IsCommitted);
            await AssertReceivedAsync("a", 2);
        });

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused, LogId.DeliveryLate)]
    public void Late_messages_repeat_no_run_and_hold_back_no_other_key() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var store = node.Store("from");
            RefuseDeliveries(node, TimeSpan.FromMinutes(2));
            Assert.True((await node.CallAsync("from/send", "1")).IsCompleted);
            await store.EnqueueTextAsync("write", "2");
            await _sim.DelayAsync(60_000);

            await store.EnqueueTextAsync(
                "a/take",
                "0",
                new MessageOptions { OrderingKey = "other" }
            );

            await AssertReceivedAsync("a", 3);
            await _sim.DelayAsync(60_000);
            Assert.Equal([0, 1, 2], _received["a"]);
        });

    [Fact]
    public void A_route_with_many_late_keys_holds_back_all_keys()
    {
        var keys = new LateKeys(() => { });
        var route = new LateRoute(new("from", 0), new("a", 0), 1);
        var record = new EventRecord { Kind = EventKind.Message, OrderingKey = "k"u8.ToArray() };
        var commit = new Commit();
        commit.AddEvent(
            EventCondition.Always,
            default,
            null,
            "take"u8,
            EventState.Ready,
            0,
            0,
            record
        );
        var others = Enumerable.Range(0, 10_001).Where(key => key != LateKeys.HashOf(record));
        foreach (var key in others.Take(10_000))
        {
            Assert.Null(keys.FindAhead(route.Target, commit));
            keys.Add(route, key);
        }

        Assert.Equal(route, keys.FindAhead(route.Target, commit));
        keys.Remove(route);
        Assert.Null(keys.FindAhead(route.Target, commit));
    }

    [Fact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void The_node_that_forwards_a_late_send_holds_back_the_next_send_of_its_key()
    {
        var sim = new ClusterSim(nodes: 4);
        AddApps(sim.App);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var app = _received.Keys.First(name => sim.OwnerOf(name) != sim.OwnerOf("from"));
            var owner = sim.OwnerOf(app);
            var node = sim.Nodes.Values.First(one =>
                one.Id != owner && one.Id != sim.OwnerOf("from")
            );
            sim.Crash(owner, silently: true);
            await sim.Loop.DelayAsync(30);

            var first = await node.On(async () =>
                await node.Store("from").CommitAsync(Indirect(app, 0))
            );
            var next = await node.On(async () =>
                await node.Store("from").CommitAsync(Direct(app, 1))
            );

            Assert.Equal(CommitResult.Committed(first.Revision), first);
            Assert.Contains("same ordering key", next.Reason, StringComparison.Ordinal);
            await sim.BootAsync(owner);
            await sim.UntilAsync(() => _received[app] is [0]);
            await sim.ConvergedAsync();
            next = await node.On(async () => await node.Store("from").CommitAsync(Direct(app, 1)));
            Assert.True(next.IsCommitted);
            await sim.UntilAsync(() => _received[app] is [0, 1]);
        });
    }

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused, LogId.DeliveryLate)]
    public void An_event_whose_message_is_late_ends_once_and_holds_back_the_events_of_its_commit() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            RefuseDeliveries(node, TimeSpan.FromMinutes(1));

            await node.Store("from").EnqueueTextAsync("fork", "");

            await AssertReceivedAsync("a", 2);
            await node.DrainedAsync("from");
            Assert.Equal([0, 1], _received["a"]);
        });

    [FullRunFact]
    [ExpectsLog(LogId.BookkeepingRefused, LogId.DeliveryLate)]
    public void A_restart_does_not_release_the_events_of_a_late_message() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            RefuseDeliveries(node, TimeSpan.FromMinutes(1));
            await node.Store("from").EnqueueTextAsync("fork", "");
            await _sim.DelayAsync(10_000);

            node.Crash();
            node = _sim.Build();
            RefuseDeliveries(node, TimeSpan.FromSeconds(20));
            await node.StartAsync();

            await AssertReceivedAsync("a", 2);
        });

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused)]
    public void Sends_wait_neither_for_a_paused_receiver_nor_without_an_ordering_key() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var (store, since) = (node.Store("from"), _sim.Time.GetTimestamp());
            node.Node.Events.Pause();
            await store.CommitAsync(Indirect("a", 0));
            DelayDeliveries(node);
            _ = store.CommitAsync(Indirect("a", 1)).AsTask();
            await store.CommitAsync(new KvBatch().Set("x", []).Enqueue("a/take", "2"u8));

            Assert.Equal(TimeSpan.Zero, _sim.Time.GetElapsedTime(since));
        });

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused)]
    public void An_event_waits_for_the_messages_of_its_commit_after_a_crash() =>
        _sim.Run(async () =>
        {
            await CrashAfterAsync(Indirect("a", 0).Enqueue("relay", "1"u8));

            await AssertReceivedAsync("a", 2);
        });

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused)]
    public void A_repeated_batch_returns_when_its_first_attempt_is_delivered() =>
        _sim.Run(async () =>
        {
            var (first, again) = (Indirect("a", 0), Indirect("a", 0));
            first.IdempotencyKey = again.IdempotencyKey = "once";
            var node = await CrashAfterAsync(first);
            await node.Store("from").CommitAsync(again);
            await node.Store("from").CommitAsync(Direct("a", 1));

            await AssertReceivedAsync("a", 2);
        });

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused)]
    public void A_function_that_ends_during_a_shutdown_delivers_its_message() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            DelayDeliveries(node);
            var call = node.CallAsync("from/send", "0").AsTask();
            await _sim.DelayAsync(10);
            await node.Node.StopAsync(default);
            Assert.True((await call).IsCompleted);

            node = await BootDelayedAsync();
            await node.Store("from").CommitAsync(Direct("a", 1));
            await AssertReceivedAsync("a", 2);
        });

    [FullRunFact]
    [ExpectsLog(LogId.BookkeepingRefused, LogId.DeliveryLate)]
    public void A_long_outbox_keeps_its_order_across_a_restart() =>
        _sim.Run(async () =>
        {
            const int Count = 4_200;
            var node = await _sim.BootAsync();
            node.Engine.Fault = (p, _) => p.App == "a" ? Full : null;
            for (var n = 0; n < Count; n++)
            {
                await node.Store("from").CommitAsync(Indirect("a", n));
            }

            node.Crash();
            node = await BootDelayedAsync();
            await node.Store("from").CommitAsync(Indirect("a", Count));
            await node.Store("from").CommitAsync(Direct("a", Count + 1));
            await AssertReceivedAsync("a", Count + 2);
        });

    [Fact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void Sends_do_not_wait_for_the_timeout_if_the_node_of_the_receiver_is_down()
    {
        var sim = new ClusterSim(nodes: 4);
        AddApps(sim.App);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var node = sim.Nodes[sim.OwnerOf("from")];
            var app = _received.Keys.First(name => sim.OwnerOf(name) != node.Id);
            var owner = sim.OwnerOf(app);
            sim.Crash(owner, silently: true);
            await sim.Loop.DelayAsync(30);
            var since = sim.Loop.Clock.GetTimestamp();
            for (var n = 0; n < 20; n++)
            {
                var result = await node.On(async () =>
                    await node.Store("from").CommitAsync(Indirect(app, n))
                );
                Assert.True(result.IsCommitted);
            }

            Assert.InRange(sim.Loop.Clock.GetElapsedTime(since).TotalSeconds, 0, 0.2);
            await sim.BootAsync(owner);
            await sim.UntilAsync(() => _received[app].Count == 20);
            Assert.Equal(Enumerable.Range(0, 20), _received[app]);
        });
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void An_event_on_a_third_node_waits_while_the_node_of_the_receiver_is_down()
    {
        var sim = new ClusterSim(nodes: 4);
        AddApps(sim.App);
        var runs = 0;
        var others = Enumerable.Range(0, 8).Select(number => $"other{number}").ToList();
        foreach (var name in others)
        {
            sim.App(name).Function("count", f => f.OnMessage(), _ => Task.FromResult(++runs));
        }

        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var node = sim.Nodes[sim.OwnerOf("from")];
            var app = _received.Keys.First(name => sim.OwnerOf(name) != node.Id);
            var owner = sim.OwnerOf(app);
            var other = others.First(name =>
                sim.OwnerOf(name) != owner && sim.OwnerOf(name) != node.Id
            );
            sim.Crash(owner, silently: true);
            await sim.Loop.DelayAsync(30);

            var batch = Indirect(app, 0).Enqueue($"{other}/count", "1"u8);
            await node.On(async () => await node.Store("from").CommitAsync(batch));
            await sim.Loop.DelayAsync(60);
            Assert.Equal(0, runs);

            await sim.BootAsync(owner);
            await sim.UntilAsync(() => runs == 1);
            await sim.UntilAsync(() => _received[app] is [0]);
        });
    }

    // A batch without keys commits in the partition of its receiver.
    private static KvBatch Direct(string app, int number) =>
        new KvBatch().Enqueue($"{app}/take", Encoding.UTF8.GetBytes($"{number}"), Ordered);

    private static KvBatch Indirect(string app, int number) => Direct(app, number).Set("x", []);

    private static void DelayDeliveries(SimNode node)
    {
        var refusals = 0;
        node.Engine.Fault = (_, commit) =>
            commit.Read().TryRead(out var first) && first.Tag == CommitTag.Accept && ++refusals <= 5
                ? Full
                : null;
    }

    private void RefuseDeliveries(SimNode node, TimeSpan duration)
    {
        var end = _sim.Time.GetUtcNow() + duration;
        node.Engine.Fault = (_, commit) =>
            commit.Read().TryRead(out var first)
            && first.Tag == CommitTag.Accept
            && _sim.Time.GetUtcNow() < end
                ? Full
                : null;
    }

    private void AddApps(Func<string, TestApp> add)
    {
        static Task SendAsync(ScriptCall call) =>
            call.CommitAsync(Direct("a", int.Parse(call.Text)));
        add("from")
            .Function(
                "relay",
                f => f.OnMessage().Sends("a/take").Commit(CommitMode.Immediate),
                SendAsync
            )
            .Function(
                "fork",
                f => f.OnMessage().Sends("a/take").Sends("from/relay").Commit(CommitMode.Atomic),
                call => call.CommitAsync(Direct("a", 0).Enqueue("relay", "1"u8))
            )
            .Function(
                "write",
                f => f.OnMessage().Writes("x").Sends("a/take").Commit(CommitMode.Immediate),
                call => call.CommitAsync(Indirect("a", int.Parse(call.Text)))
            )
            .Function("send", f => f.Post().Sends("a/take").Commit(CommitMode.Atomic), SendAsync);
        foreach (var (app, numbers) in _received)
        {
            add(app)
                .Function(
                    "take",
                    f => f.OnMessage(),
                    call =>
                    {
                        numbers.Add(int.Parse(call.Text));
                        return Task.CompletedTask;
                    }
                );
        }
    }

    private async Task<SimNode> CrashAfterAsync(KvBatch batch)
    {
        var node = await _sim.BootAsync();
        node.Engine.CrashAfter = (_, commit) => commit.HasTransfers;
        _ = node.Store("from").CommitAsync(batch).AsTask();
        await _sim.UntilAsync(() => node.IsDead);
        return await BootDelayedAsync();
    }

    private async Task<SimNode> BootDelayedAsync()
    {
        var node = _sim.Build();
        DelayDeliveries(node);
        await node.StartAsync();
        return node;
    }

    private async Task AssertReceivedAsync(string app, int count)
    {
        await _sim.UntilAsync(() => _received[app].Count >= count);
        Assert.Equal(Enumerable.Range(0, count), _received[app]);
    }
}
