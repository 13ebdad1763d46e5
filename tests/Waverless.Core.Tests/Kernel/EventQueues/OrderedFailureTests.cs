using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>Messages with an ordering key keep their order when some of them fail for good.</summary>
[ExpectsLog(LogId.EventFailed, LogId.EventParked)]
public sealed class OrderedFailureTests
{
    private const int Count = 40;

    [Fact]
    public void Messages_take_effect_in_order_through_failures_restarts_and_replays() =>
        SimSeeds.Run(quick: 4, full: 50, Run);

    private static void Run(int seed)
    {
        var random = new Random(seed);

        // The limit on parked events must not let a message pass.
        var sim = new Sim(seed) { Settings = new() { Events = new() { ParkedMax = 1 } } };
        var keys = Enumerable.Range(0, Count).Select(_ => random.Next(5)).ToList();
        var broken = Enumerable.Range(0, Count).Where(_ => random.Next(4) == 0).ToHashSet();
        List<int> done = [];
        sim.App("app")
            .Function(
                "take",
                f => f.OnMessage().Retry(attempts: 2),
                call =>
                {
                    var number = int.Parse(call.Text);
                    done.Add(broken.Contains(number) ? throw new IOException("broken") : number);
                    return Task.CompletedTask;
                }
            );
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            foreach (var (number, key) in keys.Index())
            {
                var options = new MessageOptions { OrderingKey = $"k{key}" };
                await node.Store("app").EnqueueTextAsync("take", $"{number}", options);
            }

            while (broken.Count > 0)
            {
                await sim.DelayAsync(5_000);
                if (random.Next(3) == 0)
                {
                    node.Crash();
                    node = await sim.BootAsync();
                    await sim.DelayAsync(1_000);
                }

                Assert.Equal(
                    broken.Select(number => keys[number]).Distinct().Count(),
                    node.Node.Events.Parked.Count
                );
                broken.Remove(broken.Order().ElementAt(random.Next(broken.Count)));
                await node.Node.DeadLetters.ReplayAllAsync(new());
            }

            await node.DrainedAsync("app");
            Assert.Equal(
                Enumerable.Range(0, Count).OrderBy(number => keys[number]),
                done.OrderBy(number => keys[number])
            );
        });
    }
}
