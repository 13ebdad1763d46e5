using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Timers;

/// <summary>
/// A function that was renamed takes over the work of its former name. Otherwise, the node reports the
/// missing function when it starts.
/// </summary>
public sealed class MissingFunctionTests
{
    private readonly Sim _sim = new();
    private readonly List<string> _ran = [];

    [Fact]
    [ExpectsLog(LogId.FunctionMissing)]
    public void A_missing_function_is_reported_at_the_start()
    {
        var app = AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await WaitAsync(node);
            Assert.Empty(node.Node.Missing.Functions);
            node.Crash();
            app.Remove("old");
            node = await _sim.BootAsync();
            await _sim.UntilAsync(() => node.Node.Missing.Functions.Count > 0);

            Assert.Equal([new FunctionAddress("app", "old")], node.Node.Missing.Functions);
            app.Function("old", f => f.OnMessage(), RunAsync);
            await node.Node.Deployer.DeployAsync(_sim.Runtime.Version(app), default);
            Assert.Empty(node.Node.Missing.Functions);
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void A_renamed_function_takes_over_timers_messages_and_dead_letters()
    {
        var app = AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await WaitAsync(node);
            await node.Store("app").EnqueueTextAsync("old", "bad");
            await _sim.UntilAsync(() => _ran.Count == 1);
            await _sim.DelayAsync(50_000);
            var next = (await node.Node.Timers("app").ListAsync())
                .Single(timer => timer.IsDeclared)
                .Next;
            node.Crash();
            _ran.Clear();
            app.Remove("old");
            app.Function(
                "new",
                f => f.OnMessage().Timer("1h").FormerNames("old").Retry(attempts: 1),
                RunAsync
            );
            node = await _sim.BootAsync();
            var timer = (await node.Node.Timers("app").ListAsync()).Single(timer =>
                timer.IsDeclared
            );

            Assert.Equal(("new", next), (timer.Timer.Function, timer.Next));
            Assert.Empty(node.Node.Missing.Functions);
            await node.Node.DeadLetters.ReplayAllAsync(new() { App = "app" });
            await _sim.UntilAsync(() => _ran.Count == 1);
            await _sim.DelayAsync(200_000);
            Assert.Equal(["new bad", "new message", "new timer"], _ran);
        });
    }

    [Theory]
    [InlineData(4_096)]
    [InlineData(8)]
    public void The_events_of_a_key_keep_their_order_across_a_rename(int inMemory)
    {
        var ran = new List<int>();
        _sim.Settings = new() { Events = new() { LaneMemoryMax = inMemory } };
        _sim.App("app")
            .Function(
                "new",
                f => f.OnMessage().FormerNames("old"),
                async call =>
                {
                    await _sim.DelayAsync(_sim.Random.Next(50));
                    ran.Add(int.Parse(call.Text));
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < 300; i++)
            {
                var name = i < 200 || _sim.Random.Next(3) == 0 ? "old" : "new";
                await node.Store("app")
                    .EnqueueTextAsync(name, $"{i}", new() { OrderingKey = $"{i % 3}" });
            }

            await _sim.UntilAsync(() => ran.Count == 300);
            Assert.All(ran.GroupBy(i => i % 3), key => Assert.Equal(key.Order(), key));
        });
    }

    private static async Task WaitAsync(SimNode node)
    {
        var store = node.Store("app");
        await store.EnqueueTextAsync("old", "message", new() { Delay = TimeSpan.FromSeconds(100) });
        var later = FunctionTimer.Every(TimeSpan.FromSeconds(200));
        await node.Node.Timers("app").SetAsync(new NamedTimer("t", "old", later).WithText("timer"));
    }

    private TestApp AddApp() =>
        _sim.App("app")
            .Function("old", f => f.OnMessage().Timer("1h").Retry(attempts: 1), RunAsync)
            .Function("rest", f => f.OnMessage(), RunAsync);

    private Task RunAsync(ScriptCall call)
    {
        var name = call.Invocation.Address.Function;
        _ran.Add($"{name} {call.Text}");
        return name == "old" ? throw new InvalidOperationException("bad") : Task.CompletedTask;
    }
}
