using Waverless.Flow.Limits;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Flow;

public sealed class RemoteThrottleTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void Forwarded_and_nested_calls_count_once_and_share_their_callers_slot()
    {
        var sim = new ClusterSim(nodes: 3);
        sim.Settings = sim.Settings with
        {
            Limits = sim.Settings.Limits.Add(
                "api",
                new() { Concurrency = 1, Rate = new(4, Minute) }
            ),
        };
        sim.App("shop")
            .Function(
                "outer",
                f => f.Rpc().Limit("api"),
                async call => Assert.Null((await call.CallAsync("shop/inner")).Error)
            )
            .Function("inner", f => f.Rpc().Limit("api"), _ => Task.CompletedTask)
            .On("outer", new() { NodeIds = [2] })
            .On("inner", new() { NodeIds = [3] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Loop.DelayAsync(10);
            Assert.Null((await sim.Nodes[1].CallAsync("shop/outer")).Error);
            Assert.Null((await sim.Nodes[1].CallAsync("shop/outer")).Error);

            var refused = await sim.Nodes[1].CallAsync("shop/outer");

            Assert.Equal(InvocationStatus.Throttled, refused.Status);
            Assert.InRange(refused.RetryAfter!.Value, Minute / 2, Minute * 2);
        });
    }

    [Fact]
    public void A_resume_ends_a_stored_hold_and_no_later_one()
    {
        var sim = new Sim();
        sim.Settings = new()
        {
            Limits = sim.Settings.Limits.Add("api", new() { ConcurrencyPerKey = 1 }),
        };
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            for (var round = 0; round < 2; round++)
            {
                (await node.Node.Limiter.CallAsync("a")).Permit!.RetryLater(Minute);
                await RestartAsync();
                Assert.Equal(0, await node.Node.Limiter.BurstAsync(1, "a"));
                await RestartAsync();
                await node.Node.RuleStore.ResumeLimitAsync("api", default);
                await RestartAsync();
                Assert.Equal(1, await node.Node.Limiter.BurstAsync(1, "a"));
            }

            async Task RestartAsync()
            {
                await sim.DelayAsync(100);
                node.Crash();
                node = await sim.BootAsync();
            }
        });
    }

    [Fact]
    public void The_delay_of_a_remote_event_survives_a_crash_of_its_owner()
    {
        var sim = new ClusterSim(nodes: 3);
        var app = sim.App("shop");
        var owner = sim.OwnerOf("shop");
        var runs = new List<string>();
        app.Function(
                "send",
                f => f.OnMessage(),
                call =>
                {
                    runs.Add($"{call.Text}{call.Invocation.Attempt}");
                    return runs.Count == 1
                        ? throw new RetryLaterException(Minute)
                        : Task.CompletedTask;
                }
            )
            .On("send", new() { NodeIds = [(int)(owner % 3) + 1] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var node = sim.Nodes[owner];
            foreach (var text in "a b".Split(' '))
            {
                await node.On(async () =>
                    await node.Store("shop")
                        .EnqueueTextAsync("send", text, new() { OrderingKey = "k" })
                );
            }

            await sim.Loop.DelayAsync(5);
            sim.Crash(owner);
            await sim.BootAsync(owner);
            await sim.Loop.DelayAsync(30);
            Assert.Equal(["a1"], runs);
            await sim.Loop.DelayAsync(30);
            Assert.Equal(["a1", "a1", "b1"], runs);
        });
    }
}
