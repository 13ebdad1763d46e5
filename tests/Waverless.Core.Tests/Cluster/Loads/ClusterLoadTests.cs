using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Loads;

public sealed class ClusterLoadTests
{
    private static readonly FunctionAddress Slow = FunctionAddress.Parse("app/slow");

    [Fact]
    public void Every_node_sees_the_active_calls_and_warm_instances_of_other_nodes()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var home = sim.OwnerOf("app");
            var calls = Enumerable.Range(0, 4).Select(_ => sim.Nodes[home].CallAsync("app/slow"));
            var running = Task.WhenAll(calls);
            await sim.Loop.DelayAsync(2);

            Assert.All(sim.Nodes.Values, node => Assert.Equal(4, ViewOf(node, home).Active));
            Assert.All(
                sim.Nodes.Values,
                node => Assert.Equal(4, ViewOf(node, home).Warm!.InstancesOf("app"))
            );
            await running;
            await sim.Loop.DelayAsync(2);
            Assert.All(sim.Nodes.Values, node => Assert.Equal(0, ViewOf(node, home).Active));
        });
    }

    [Fact]
    public void Queued_calls_are_reported_to_other_nodes_as_backlog()
    {
        var sim = Cluster();
        var limits = FunctionLimits.Default with { Concurrency = 2 };
        sim.Apps[0].With("slow", manifest => manifest with { Limits = limits });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var home = sim.OwnerOf("app");
            await sim.Nodes[home].CallAsync("app/slow");
            var calls = Enumerable.Range(0, 5).Select(_ => sim.Nodes[home].CallAsync("app/slow"));
            var running = Task.WhenAll(calls);
            await sim.Loop.DelayAsync(2);
            var seen = ViewOf(sim.Other(home), home);

            Assert.Equal((2, 3), (seen.Active, seen.Queued));

            // Three calls of 5 s are waiting, and two are running, of which half remains on
            // average.
            Assert.InRange(seen.BacklogMs, 15_000, 25_000);
            await running;
        });
    }

    [Fact]
    public void The_run_time_of_a_function_is_propagated_to_all_nodes()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var home = sim.OwnerOf("app");

            // A node can miss a report if a newer one replaces it.
            for (var call = 0; call < 3; call++)
            {
                await sim.Nodes[home].CallAsync("app/slow");
                await sim.Loop.DelayAsync(3);
            }

            Assert.All(
                sim.Nodes.Values,
                node =>
                    Assert.InRange(
                        node.Node.Warming.Statistics.CharacterOf(Slow, false).RunMs,
                        4_300,
                        5_700
                    )
            );
        });
    }

    [Fact]
    public void A_leaving_node_is_removed_from_the_scheduling_view_of_all_nodes()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            sim.Nodes[2].Node.Cluster!.Members.BeginLeave();
            await sim.Loop.DelayAsync(2);

            Assert.All(
                sim.Nodes.Values,
                node =>
                    Assert.DoesNotContain(node.Node.Cluster!.View.Nodes, one => one.Id.Value == 2)
            );
        });
    }

    [Fact]
    public void A_malformed_load_report_is_ignored()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Loop.DelayAsync(2);
            var slots = ViewOf(sim.Nodes[1], 2).Slots;
            byte[][] wrong =
            [
                [],
                [9],
                [1, 0, 255],
                [1, 0, 1, 1, 1, 0, 0, 192, 127, 0, 0, 0],
            ];
            foreach (var body in wrong)
            {
                sim.Nodes[2].Node.Cluster!.Members.Report(body);
                await sim.Loop.DelayAsync(0.1);
            }

            await sim.Loop.DelayAsync(5);
            Assert.Equal(slots, ViewOf(sim.Nodes[1], 2).Slots);
            var response = await sim.Nodes[1].CallAsync("app/slow");
            Assert.Equal(InvocationStatus.Completed, response.Status);
        });
    }

    private static ClusterSim Cluster()
    {
        var sim = new ClusterSim();
        sim.App("app")
            .Function(
                "slow",
                f => f.Reads("key"),
                _ => Task.Delay(TimeSpan.FromSeconds(5), sim.Loop.Clock)
            );
        return sim;
    }

    private static NodeView ViewOf(ClusterSimNode node, uint of)
    {
        var view = node.Node.Cluster!.View;
        return view.Nodes[view.IndexOf(new NodeId(of))];
    }
}
