using System.Collections.Immutable;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Flow;

public sealed class CallTurnTests
{
    [Fact]
    public void Calls_get_turns_beside_a_backlog_and_a_flood_of_calls_is_refused()
    {
        var limit = new LimitSettings { Rate = new(10, TimeSpan.FromSeconds(1)) };
        var sim = new Sim
        {
            Settings = new()
            {
                Limits = ImmutableDictionary<string, LimitSettings>.Empty.Add("api", limit),
            },
        };
        sim.App("app")
            .Function("send", f => f.OnMessage().Limit("api"), _ => Task.CompletedTask)
            .Function("ask", f => f.Limit("api"), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            for (var i = 0; i < 200; i++)
            {
                await node.Store("app").EnqueueTextAsync("send", "mail");
            }

            await sim.DelayAsync(500);
            var calls = await Task.WhenAll(
                Enumerable.Range(0, 20).Select(_ => node.CallAsync("app/ask").AsTask())
            );

            Assert.Equal(
                (5, 15),
                (
                    calls.Count(call => call.IsCompleted),
                    calls.Count(call => call.Status == InvocationStatus.Throttled)
                )
            );
        });
    }
}
