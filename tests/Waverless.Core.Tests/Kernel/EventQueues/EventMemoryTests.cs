using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>All lanes of a node share one budget, and a full lane stops no other work.</summary>
public sealed class EventMemoryTests
{
    private const int Functions = 8;

    private static readonly MemoryBudget Budget = new(6 << 20);

    private readonly Sim _sim = new() { Settings = new() { Memory = Budget } };
    private readonly List<int> _done = [];
    private bool _isUp;
    private double _waitingMax;
    private double _runningMax;

    public enum Backlog
    {
        Slow,
        Retries,
        Delayed,
    }

    [FullRunTheory]
    [InlineData(Backlog.Slow, 400, 50_000, 10)]
    [InlineData(Backlog.Retries, 400, 50_000, 10)]
    [InlineData(Backlog.Delayed, 400, 50_000, 10)]
    [InlineData(Backlog.Delayed, 400, 50_000, 0)]
    [InlineData(Backlog.Slow, 6_000, 300, 0)]
    [InlineData(Backlog.Retries, 6_000, 300, 10)]
    [InlineData(Backlog.Retries, 6_000, 300, 6_000)]
    [ExpectsLog(LogId.TooManyKeys)]
    public void A_backlog_stays_within_the_budget_across_a_crash_and_drains_exactly(
        Backlog backlog,
        int events,
        int bytes,
        int keys
    )
    {
        var app = _sim.App("app");
        for (var function = 0; function < Functions; function++)
        {
            app.Function(
                $"work{function}",
                f => f.OnMessage().Concurrency(32).Timeout(TimeSpan.FromHours(1)),
                call => WorkAsync(call, backlog, bytes)
            );
        }

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < events; i++)
            {
                var options = new MessageOptions
                {
                    FairnessKey = keys == 0 ? null : $"key{i / Functions % keys}",
                    Delay = TimeSpan.FromSeconds(backlog == Backlog.Delayed ? 5 : 0),
                };
                await SendAsync(node, $"work{i % Functions}", i, bytes, options);
            }

            await WatchAsync(node);
            node.Crash();
            node = await _sim.BootAsync();
            await WatchAsync(node);
            _isUp = true;
            await _sim.UntilAsync(() => _done.Count >= events);
            await node.DrainedAsync("app");

            Assert.Equal(Enumerable.Range(0, events), _done.Order());
            Assert.InRange(_waitingMax, 1, Budget.EventBytes * 1.5);
            Assert.InRange(_runningMax, 0, Budget.RunningBytes + (Functions * bytes));
            Assert.InRange(node.Node.Events.Memory.WaitingBytes, 0, Functions * 5_000);
            Assert.Equal(0, node.Node.Events.Memory.RunningBytes);
        });
    }

    [FullRunTheory]
    [InlineData(20, 900_000, false)]
    [InlineData(2_000, 300, true)]
    public void Failing_messages_delay_no_other_key(int failing, int bytes, bool hasFairnessKeys)
    {
        _sim.App("app")
            .Function(
                "work",
                f => f.OnMessage(),
                call =>
                {
                    _isUp = call.Invocation.Payload.Bytes.Length < bytes;
                    return WorkAsync(
                        call,
                        Backlog.Retries,
                        (int)call.Invocation.Payload.Bytes.Length
                    );
                }
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < failing; i++)
            {
                await SendAsync(node, "work", -1, bytes, OptionsOf($"down{i}", $"tenant{i % 100}"));
            }

            await _sim.DelayAsync(1_000);
            for (var i = 0; i < 10; i++)
            {
                await SendAsync(node, "work", i, 10, OptionsOf("works", "healthy"));
            }

            await _sim.DelayAsync(1_000);
            Assert.Equal(Enumerable.Range(0, 10), _done);
        });

        MessageOptions OptionsOf(string key, string tenant) =>
            new() { OrderingKey = key, FairnessKey = hasFairnessKeys ? tenant : null };
    }

    [Fact]
    public void Delayed_messages_continue_when_other_functions_free_memory()
    {
        _sim.App("app")
            .Function(
                "work",
                f => f.OnMessage().Timeout(TimeSpan.FromHours(1)),
                async call =>
                {
                    await _sim.DelayAsync(call.Text.StartsWith('-') ? 60_000 : 0);
                    _done.Add(int.Parse(call.Text));
                }
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var others = node.Node.Events.Memory.LanesBytesMax;
            node.Node.Events.Memory.AddWaiting(others);
            var delayed = new MessageOptions { Delay = TimeSpan.FromSeconds(1) };
            for (var i = 0; i < 20; i++)
            {
                await SendAsync(node, "work", -1, 0, delayed with { OrderingKey = "slow" });
            }

            await SendAsync(node, "work", 7, 0, delayed);
            await _sim.DelayAsync(3_000);
            Assert.Empty(_done);

            node.Node.Events.Memory.AddWaiting(-others);
            await _sim.DelayAsync(10_000);
            Assert.Equal([7], _done);
            await node.DrainedAsync("app");
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.EventParked)]
    public void A_parked_event_keeps_its_payload_on_disk_and_is_listed_and_replayed_with_it()
    {
        _sim.App("app")
            .Function(
                "work",
                f => f.OnMessage().Retry(attempts: 1).OnPoison(PoisonPolicy.Park),
                call =>
                    _isUp ? WorkAsync(call, Backlog.Slow, 100_000) : throw new IOException("Down.")
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SendAsync(node, "work", 7, 100_000, new() { OrderingKey = "key" });
            await _sim.UntilAsync(() => node.Node.Events.Parked.Count == 1);
            Assert.InRange(node.Node.Events.Memory.WaitingBytes, 0, 10_000);

            var letter = Assert.Single((await node.Node.DeadLetters.ListAsync(new())).Letters);
            Assert.Equal(100_000, letter.Record.Payload.Length);
            _isUp = true;
            Assert.True(await node.Node.DeadLetters.ReplayAsync(letter.Id));
            await node.DrainedAsync("app");
            Assert.Equal([7], _done);
        });
    }

    private static async Task SendAsync(
        SimNode node,
        string function,
        int number,
        int bytes,
        MessageOptions options
    ) => await node.Store("app").EnqueueTextAsync(function, $"{number}".PadRight(bytes), options);

    private async Task WatchAsync(SimNode node)
    {
        for (var step = 0; step < 100; step++)
        {
            _waitingMax = Math.Max(_waitingMax, node.Node.Events.Memory.WaitingBytes);
            _runningMax = Math.Max(_runningMax, node.Node.Events.Memory.RunningBytes);
            await _sim.DelayAsync(100);
        }
    }

    private async Task WorkAsync(ScriptCall call, Backlog backlog, int bytes)
    {
        if (!_isUp && backlog == Backlog.Retries)
        {
            throw new RetryLaterException(TimeSpan.FromSeconds(30));
        }

        while (!_isUp)
        {
            await _sim.DelayAsync(1_000);
        }

        _done.Add(call.Text.Length == bytes ? int.Parse(call.Text) : -1);
    }
}
