using Waverless.Scheduling;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Spreading;

public sealed class KeyedSchedulerTests
{
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_scheduler_that_asks_for_functions_with_keys_places_them_and_sees_their_inputs(
        bool asks,
        bool picks
    )
    {
        var scheduler = new NearModel(asks, picks);
        var sim = new ClusterSim(nodes: 4) { Scheduler = scheduler };
        var homes = new List<uint>();
        var app = sim.App("score");
        app.Partitions = 16;
        app.Function(
            "row",
            f => f.Reads("row_{}").OnSet("row_{}").Reads("model").Writes("out_{}"),
            call =>
            {
                homes.Add(sim.OwnerOf("score", call.Invocation.Home.Number));
                return call.SetAsync(call.Text.Replace("row", "out"), "done");
            }
        );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            for (var n = 0; n < 12; n++)
            {
                await sim.Nodes[1].SetAsync("score", $"row_{n}", "x");
                await sim.DrainedAsync();
                Assert.Equal("done", await sim.Nodes[2].GetAsync("score", $"out_{n}"));
                Assert.True(
                    (
                        await sim.Nodes[3].CallAsync("score/row", $"row_{n}", partition: $"{n}")
                    ).IsCompleted
                );
            }

            var model = sim.OwnerOf("score");
            Assert.True(homes.Distinct().Count() > 1);
            Assert.Equal(
                homes.Select(home => asks && picks ? model : home),
                sim.Attempts.Select(run => run.Node)
            );
            Assert.Equal(asks ? 24 : 0, scheduler.Requests.Count);
            if (asks)
            {
                var ofEvent = scheduler.Requests[0];
                Assert.Equal(
                    [("row_0", homes[0]), ("model", model)],
                    ofEvent.Inputs.Select(input => (input.Key.ToString(), input.Owner.Value))
                );
                Assert.Equal(ofEvent.Home.Number, ofEvent.Inputs[0].Partition.Number);
                Assert.Equal("model", Assert.Single(scheduler.Requests[1].Inputs).Key.ToString());
            }
        });
    }

    private sealed class NearModel(bool asks, bool picks) : IScheduler
    {
        public List<SchedulingRequest> Requests { get; } = [];

        public string Name => "near-model";

        public bool PlacesFunctionsWithKeys => asks;

        public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster)
        {
            Requests.Add(request);
            return picks ? request.Inputs[^1].Owner : null;
        }
    }
}
