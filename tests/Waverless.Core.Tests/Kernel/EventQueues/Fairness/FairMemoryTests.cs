using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

public sealed class FairMemoryTests
{
    [Fact]
    [ExpectsLog(LogId.TooManyKeys)]
    public void Keys_beyond_the_limit_use_no_memory_and_are_reported()
    {
        var (sim, runs) = (new Sim(), 0);
        sim.Settings = new()
        {
            Events = new() { FairKeysMax = 32, LaneMemoryMax = 64 },
        };
        sim.App("app").Function("f", f => f.OnMessage(), _ => Task.FromResult(++runs));
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            node.Node.Events.Pause();
            for (var i = 0; i < 500; i++)
            {
                await node.Store("app")
                    .EnqueueTextAsync(
                        "f",
                        "",
                        new() { FairnessKey = $"{i}", OrderingKey = $"{i}" }
                    );
            }

            var lane = node.Node.Events.Lane(new("app", 0), "f").State;
            Assert.Equal(
                (32, 32, 0),
                (
                    lane.Index.Room.ShareCount,
                    lane.Events.Tracked.All.Count(),
                    lane.Index.Ranges.Count
                )
            );
            Assert.Equal("fairness", Assert.Single(node.Node.Health.Failing).Kind.Name);
            node.Node.Events.Resume();
            await node.DrainedAsync("app");
            Assert.Empty(node.Node.Health.Failing);
        });

        Assert.Equal(500, runs);
    }
}
