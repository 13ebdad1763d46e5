using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Cluster.Updates;

public sealed class LimitedUpdateTests
{
    [Fact]
    public void A_limit_applies_although_the_owner_of_the_events_lacks_the_function()
    {
        var hosts = new HostsSim();
        hosts.Sim.Settings = hosts.Sim.Settings with
        {
            Limits = hosts.Sim.Settings.Limits.Add("api", new() { Concurrency = 1 }),
        };
        var (running, peak, done) = (0, 0, 0);
        var limited = new TestApp("shop").Function(
            "send",
            f => f.OnMessage().Limit("api"),
            async call =>
            {
                peak = Math.Max(peak, ++running);
                await hosts.DelayAsync(1);
                running--;
                done += call.Invocation.Attempt;
            }
        );
        hosts.Run(async () =>
        {
            var sender = await hosts.StartAsync(limited);
            var owner = await hosts.StartAsync(
                new TestApp("shop").Function("other", f => f.OnMessage(), _ => Task.CompletedTask)
            );
            await hosts.SettleAsync();
            Assert.Equal([owner.Id], hosts.OwnersOf("shop"));
            for (var i = 0; i < 10; i++)
            {
                await sender.On(async () =>
                    await sender.Store("shop").EnqueueTextAsync("send", "m")
                );
            }

            await hosts.DelayAsync(30);
            Assert.Equal((1, 10), (peak, done));
        });
    }
}
