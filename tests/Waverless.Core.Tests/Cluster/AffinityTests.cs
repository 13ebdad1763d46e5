using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Scheduling;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

public sealed class AffinityTests
{
    [Fact]
    public void A_function_called_on_any_node_runs_only_on_nodes_with_its_tags()
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new CallerFirst() };
        sim.Tag(2, "gpu");
        sim.Tag(3, "gpu", "ssd");
        Echo(sim).On("say", new FunctionAffinity { Tags = ["gpu"] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await CallEverywhereAsync(sim, "echo/say");
            Assert.All(sim.Attempts, attempt => Assert.Contains(attempt.Node, (uint[])[2, 3]));
        });
    }

    [Fact]
    public void A_function_with_keys_runs_on_another_node_if_its_affinity_excludes_the_owner()
    {
        var sim = new ClusterSim(nodes: 4);
        sim.App("counter")
            .Function(
                "add",
                f => f.Reads("count").Writes("count"),
                async call =>
                {
                    var before = int.Parse(await call.GetAsync("count") ?? "0");
                    await call.SetAsync("count", (before + 1).ToString());
                }
            );
        var away = sim.OwnerOf("counter") % 4 + 1;
        sim.Apps[0].On("add", new FunctionAffinity { NodeIds = [(int)away] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await Task.WhenAll(
                Enumerable.Range(0, 5).Select(_ => CallEverywhereAsync(sim, "counter/add"))
            );
            Assert.All(sim.Attempts, attempt => Assert.Equal(away, attempt.Node));
            Assert.Equal("20", await sim.Nodes[1].GetAsync("counter", "count"));
        });
    }

    [Theory]
    [InlineData("worker", false, "1,2,3")]
    [InlineData("master", false, "1")]
    [InlineData("worker", true, "3")]
    [InlineData("master", true, "3")]
    public void A_role_counts_as_a_tag_unless_a_worker_declares_the_tag(
        string tag,
        bool isDeclared,
        string nodes
    )
    {
        var sim = new ClusterSim { Scheduler = new CallerFirst() };
        sim.SetRoles(2, NodeRoles.Worker);
        sim.SetRoles(3, NodeRoles.Worker);
        sim.Tag(3, isDeclared ? [tag] : []);
        Echo(sim).On("say", new FunctionAffinity { Tags = [tag] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await CallEverywhereAsync(sim, "echo/say");
            Assert.Equal(
                nodes,
                string.Join(',', sim.Attempts.Select(one => one.Node).Distinct().Order())
            );
        });
    }

    [Fact]
    public void A_triggered_function_is_reported_while_no_node_matches_its_affinity()
    {
        var sim = new ClusterSim();
        sim.Tag(3, "gpu");
        sim.App("photos")
            .Function("shrink", f => f.OnSet("photo_{}"), _ => Task.CompletedTask)
            .On("shrink", new FunctionAffinity { Tags = ["gpu"] });
        sim.Run(async () =>
        {
            var node = sim.Nodes[1].Node;
            List<string> Reasons() =>
                [.. node.Cluster!.FindUnmatchedAffinities(node.Catalog.Current)];
            await sim.ConvergedAsync();
            Assert.Empty(Reasons());

            await sim.LeaveAsync(3);
            await sim.UntilAsync(() => Reasons().Count > 0);
            Assert.StartsWith(
                "'photos/shrink' needs a node with the tags gpu",
                Assert.Single(Reasons())
            );
        });
    }

    [Fact]
    public void A_call_fails_with_the_required_tags_if_no_node_matches_the_affinity()
    {
        var sim = new ClusterSim();
        Echo(sim).On("say", new FunctionAffinity { Tags = ["gpu"] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var response = await sim.Nodes[1].CallAsync("echo/say");
            Assert.Equal(InvocationStatus.Unavailable, response.Status);
            Assert.Contains("echo/say", response.Error);
            Assert.Contains("gpu", response.Error);
            Assert.Empty(sim.Attempts);
        });
    }

    [Fact]
    public void A_function_runs_on_NodesMax_nodes_and_a_crashed_node_is_replaced()
    {
        var sim = new ClusterSim(nodes: 5) { Scheduler = new RandomScheduler(new(1)) };
        Echo(sim).On("say", new FunctionAffinity { NodesMax = 2 });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            for (var i = 0; i < 10; i++)
            {
                await CallEverywhereAsync(sim, "echo/say");
            }

            var first = sim.Attempts.Select(attempt => attempt.Node).Distinct().ToList();
            Assert.Equal(2, first.Count);
            sim.Crash(first[0]);
            await sim.ConvergedAsync();
            sim.Attempts.Clear();
            for (var i = 0; i < 10; i++)
            {
                await CallEverywhereAsync(sim, "echo/say");
            }

            var second = sim.Attempts.Select(attempt => attempt.Node).Distinct().ToList();
            Assert.Equal(2, second.Count);
            Assert.Contains(first[1], second);
            Assert.DoesNotContain(first[0], second);
        });
    }

    [Fact]
    public void The_scheduler_of_the_manifest_overrides_the_scheduler_of_the_cluster()
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new CallerFirst() };
        Echo(sim).Scheduler = SchedulerNames.Hash;
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await CallEverywhereAsync(sim, "echo/say");
            Assert.Single(sim.Attempts.Select(attempt => attempt.Node).Distinct());
        });
    }

    [Fact]
    public void An_unknown_scheduler_is_rejected_at_deployment_with_the_available_names()
    {
        var sim = new ClusterSim();
        Echo(sim).Scheduler = "fastest";
        var refused = Assert.Throws<AppRejectedException>(() => sim.Run(() => Task.CompletedTask));
        Assert.Equal(AppRejectionCode.SchedulerUnknown, refused.Code);
        var reason = Assert.Single(refused.Reasons);
        Assert.Contains("fastest", reason);
        Assert.Contains("adaptive, hash, least-loaded, locality, random, straw2", reason);
    }

    [Fact]
    public void A_nested_call_runs_on_the_calling_node_if_allowed_or_else_on_a_matching_node()
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new RandomScheduler(new(7)) };
        sim.Tag(1, "near");
        sim.Tag(2, "near");
        var app = Echo(sim);
        app.Answers("ask", null, async call => await call.CallAsync("echo/helper"))
            .Function("helper", f => f.Rpc(), _ => Task.CompletedTask)
            .On("helper", new FunctionAffinity { Tags = ["near"] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            for (var i = 0; i < 10; i++)
            {
                await CallEverywhereAsync(sim, "echo/ask");
            }

            var pairs = sim
                .Attempts.Chunk(2)
                .Select(pair => (Asker: pair[0].Node, Helper: pair[1].Node))
                .ToList();
            Assert.All(pairs, pair => Assert.Contains(pair.Helper, (uint[])[1, 2]));
            Assert.All(
                pairs.Where(pair => pair.Asker <= 2),
                pair => Assert.Equal(pair.Asker, pair.Helper)
            );
            Assert.Contains(pairs, pair => pair.Asker > 2);
        });
    }

    private static TestApp Echo(ClusterSim sim) =>
        sim.App("echo").Function("say", null, _ => Task.CompletedTask);

    private static async Task CallEverywhereAsync(ClusterSim sim, string function)
    {
        foreach (var node in sim.Nodes.Values.ToList())
        {
            var response = await node.CallAsync(function);
            Assert.True(response.IsCompleted, response.Error);
        }
    }
}
