using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Timers;

namespace Waverless.Events;

/// <summary>
/// The number of timers and delayed messages per partition is limited. External calls are rejected
/// at the limit, while triggered functions can use a reserve.
/// </summary>
public sealed class DeferredBoundTests
{
    private static readonly TimeSpan Later = TimeSpan.FromMinutes(10);

    private readonly Sim _sim = new()
    {
        Settings = new()
        {
            Deferred = new() { TimersMax = 3, MessagesMax = 3 },
        },
    };

    [Fact]
    public void At_the_timer_limit_host_code_can_replace_and_delete_timers_but_not_add_any()
    {
        Build();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var timers = node.Node.Timers("app");
            for (var i = 0; i < 3; i++)
            {
                Assert.True((await timers.SetAsync(Timer($"t{i}"))).IsCommitted);
            }

            var refused = await timers.SetAsync(Timer("t3"));
            Assert.Equal(CommitRejection.Overloaded, refused.Rejection);
            Assert.Contains("4 timers", refused.Reason, StringComparison.Ordinal);
            Assert.True((await timers.SetAsync(Timer("t2"))).IsCommitted);
            Assert.Equal(3, Gauge(WaverlessTelemetry.Timers));
            node.Crash();

            node = await _sim.BootAsync();
            timers = node.Node.Timers("app");
            refused = await timers.SetAsync(Timer("t3"));
            Assert.Equal(CommitRejection.Overloaded, refused.Rejection);
            await timers.DeleteAsync("t0");
            Assert.True((await timers.SetAsync(Timer("t3"))).IsCommitted);
        });
    }

    [Fact]
    public void At_the_timer_limit_timers_still_fire_and_a_one_time_timer_frees_its_slot()
    {
        var ticks = 0;
        _sim.App("app")
            .Function(
                "tick",
                f => f.Timer("1s"),
                _ =>
                {
                    ticks++;
                    return Task.CompletedTask;
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var timers = node.Node.Timers("app");
            var began = _sim.Time.GetUtcNow();
            Assert.True((await timers.SetAsync(Timer("t1"))).IsCommitted);
            var once = FunctionTimer.Once(began.AddSeconds(2));
            Assert.True((await timers.SetAsync(new("once", "tick", once))).IsCommitted);
            var refused = await timers.SetAsync(Timer("t2"));
            Assert.Equal(CommitRejection.Overloaded, refused.Rejection);

            await _sim.UntilAsync(() => ticks >= 5);
            Assert.True((await timers.SetAsync(Timer("t2"))).IsCommitted);
        });
    }

    [Theory]
    [InlineData("work")]
    [InlineData("other/work")]
    public void At_the_limit_delayed_messages_from_host_code_are_rejected_until_some_have_run(
        string target
    )
    {
        Build();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < 3; i++)
            {
                Assert.True((await DelayAsync(node, target)).IsCommitted);
                await _sim.DelayAsync(1_000);
            }

            var refused = await DelayAsync(node, target);
            Assert.Equal(CommitRejection.Overloaded, refused.Rejection);
            Assert.Equal(3, Gauge(WaverlessTelemetry.Delayed));
            var now = await node.Store("app").EnqueueTextAsync(target, "now");
            Assert.True(now.IsCommitted, now.Reason);

            await _sim.DelayAsync((int)Later.TotalMilliseconds);
            Assert.True((await DelayAsync(node, target)).IsCommitted);
        });
    }

    [DeepRunTheory]
    [InlineData("work")]
    [InlineData("other/work")]
    public void Delayed_messages_from_triggered_functions_use_the_reserve_and_then_wait(
        string target
    )
    {
        const int Reserve = 3 * DeferredBounds.ReserveFactor;
        Build(target);

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < Reserve + 2; i++)
            {
                Assert.True((await node.Store("app").SetTextAsync($"in_{i}", "x")).IsCommitted);
                await _sim.DelayAsync(1_000);
            }

            var home = new PartitionId(target.Contains('/') ? "other" : "app", 0);
            Assert.Equal(Reserve, node.Engine.DeferredIn(home).Messages);
            Assert.Equal(2, node.Node.Backlog.Of("app"));

            await _sim.UntilAsync(() => _ran == Reserve + 2);
            await node.DrainedAsync("app");
            Assert.Empty(await node.DeadAsync("app", "on"));
        });
    }

    [Fact]
    public void Timers_set_by_triggered_functions_use_the_reserve_and_then_wait()
    {
        const int Reserve = 3 * DeferredBounds.ReserveFactor;
        Build();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i <= Reserve; i++)
            {
                await node.Store("app").SetTextAsync($"time_{i}", "x");
                await _sim.DelayAsync(100);
            }

            var timers = node.Node.Timers("app");
            var list = await timers.ListAsync(limit: 1_000);
            Assert.Equal(Reserve, list.Count);
            Assert.Equal(1, node.Node.Backlog.Of("app"));
            await timers.DeleteAsync(list[0].Timer.Name);
            await node.DrainedAsync("app");
            Assert.Empty(await node.DeadAsync("app", "time"));
        });
    }

    private int _ran;

    private static NamedTimer Timer(string name) =>
        new(name, "tick", FunctionTimer.Every(TimeSpan.FromDays(1)));

    private static ValueTask<CommitResult> DelayAsync(SimNode node, string target) =>
        node.Store("app").CommitAsync(new KvBatch().Enqueue(target, "x"u8, Later));

    private void Build(string target = "work")
    {
        Script("app")
            .Function(
                "on",
                f => f.OnSet("in_{}").Sends(target),
                async call =>
                {
                    Assert.Equal(1, call.Invocation.Attempt);
                    var batch = new KvBatch().Enqueue(target, "x"u8, Later);
                    var result = await call.CommitAsync(batch);
                    Assert.True(result.IsCommitted, result.Reason);
                }
            )
            .Function(
                "time",
                f => f.OnSet("time_{}"),
                call => call.CommitAsync(new KvBatch().SetTimer(Timer(call.Text)))
            )
            .Function("tick", f => f.Rpc(), _ => Task.CompletedTask);
        Script("other");
    }

    private TestApp Script(string name) =>
        _sim.App(name)
            .Function(
                "work",
                f => f.OnMessage(),
                _ =>
                {
                    _ran++;
                    return Task.CompletedTask;
                }
            );

    private double Gauge(string name) => Gauges.Read(_sim.Meters, name);
}
