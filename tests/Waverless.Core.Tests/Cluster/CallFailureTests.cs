using Waverless.Cluster.Calls;
using Waverless.Invocations;
using Waverless.Scheduling;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

public sealed class CallFailureTests
{
    [Fact]
    public void A_call_that_cannot_have_begun_runs_on_another_node()
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new HashScheduler() };
        sim.App("echo").Function("say", null, _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            Assert.True((await sim.Nodes[1].CallAsync("echo/say")).IsCompleted);
            var usual = sim.Attempts[^1].Node;
            var others = sim.Nodes.Values.Where(node => node.Id != usual).ToList();
            sim.Crash(usual);
            foreach (var node in others)
            {
                // No other node has detected the failure yet.
                var response = await node.CallAsync("echo/say");
                Assert.True(response.IsCompleted, response.Error);
            }

            Assert.Equal(1 + others.Count, sim.Attempts.Count);
            Assert.DoesNotContain(sim.Attempts.Skip(1), attempt => attempt.Node == usual);
        });
    }

    [Fact]
    public void A_call_that_may_have_begun_fails_as_lost_and_is_not_run_again()
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new HashScheduler() };
        DiesOnce(sim);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var response = await CallerOf(sim).CallAsync("fragile/run");
            Assert.Equal(InvocationStatus.NodeLost, response.Status);
            Assert.Contains("fragile/run", response.Error);
            Assert.Single(sim.Attempts);
        });
    }

    [Fact]
    public void A_call_that_is_declared_idempotent_runs_again_on_another_node()
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new HashScheduler() };
        DiesOnce(sim).With("run", manifest => manifest with { Idempotent = true });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var response = await CallerOf(sim).CallAsync("fragile/run");
            Assert.True(response.IsCompleted, response.Error);
            Assert.Equal(2, sim.Attempts.Count);
            Assert.NotEqual(sim.Attempts[0].Node, sim.Attempts[1].Node);
        });
    }

    [Fact]
    public void A_call_that_may_have_begun_fails_as_NodeLost_if_its_retries_reach_no_node()
    {
        var sim = new ClusterSim(nodes: 4) { Scheduler = new HashScheduler() };
        DiesOnce(sim)
            .With("run", manifest => manifest with { Idempotent = true })
            .On("run", new() { NodeIds = [3] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var response = await sim.Nodes[2].CallAsync("fragile/run");
            Assert.Equal(InvocationStatus.NodeLost, response.Status);
            Assert.Single(sim.Attempts);
        });
    }

    [Fact]
    public void A_call_with_an_idempotency_key_is_retried_after_a_crash_and_takes_effect_once()
    {
        for (var seed = 1; seed <= 10; seed++)
        {
            var sim = new ClusterSim(seed);
            sim.App("counter")
                .Function(
                    "add",
                    f => f.Reads("count").Writes("count"),
                    async call =>
                    {
                        var before = int.Parse(await call.GetAsync("count") ?? "0");
                        await call.SetAsync("count", (before + 1).ToString());
                        await sim.Loop.DelayAsync(0.002);
                    }
                );
            sim.Run(async () =>
            {
                await sim.ConvergedAsync();
                var home = sim.OwnerOf("counter");
                var calling = sim.Other(home).CallAsync("counter/add", once: "one");
                await sim.Loop.DelayAsync(sim.Loop.Random.NextDouble() * 0.008);
                sim.Crash(home);
                await sim.Loop.DelayAsync(0.05);
                await sim.BootAsync(home);
                var response = await calling;
                Assert.True(response.IsCompleted, response.Error);
                Assert.Equal("1", await sim.Nodes[home].GetAsync("counter", "count"));
            });
        }
    }

    [Fact]
    public void Calls_fail_without_retries_when_the_retry_budget_is_exhausted()
    {
        var sim = new ClusterSim();
        sim.App("keeper").Function("keep", f => f.Reads("k"), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var home = sim.OwnerOf("keeper");
            var caller = sim.Other(home);
            sim.Crash(home);
            var began = sim.Loop.Clock.Elapsed;
            var responses = await Task.WhenAll(
                Enumerable.Range(0, 2_000).Select(_ => caller.CallAsync("keeper/keep"))
            );
            Assert.All(
                responses,
                response => Assert.Equal(InvocationStatus.Unavailable, response.Status)
            );
            var seconds = (sim.Loop.Clock.Elapsed - began).TotalSeconds;
            var most =
                RetryBudget.SavedMax
                + (responses.Length / RetryBudget.CallsPerRetry)
                + (int)Math.Ceiling(seconds * RetryBudget.PerSecond);
            var budget = caller.Node.Cluster!.Router.Budget;
            Assert.InRange(budget.Retries, RetryBudget.SavedMax, most);
            Assert.True(budget.Refusals > responses.Length / 2);
        });
    }

    [Fact]
    public void A_call_over_the_hop_limit_runs_on_the_current_node()
    {
        var sim = new ClusterSim();
        sim.App("keeper").Function("keep", f => f.Reads("k"), call => call.GetAsync("k"));
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var other = sim.Other(sim.OwnerOf("keeper"));
            for (var hops = 0; hops <= CallLimits.HopsMax + 1; hops++)
            {
                var response = await other.On(async () =>
                    await other.Node.Invoker.InvokeAsync(new("keeper/keep") { Hops = hops })
                );
                Assert.True(response.IsCompleted, response.Error);
                var isOwner = hops <= CallLimits.HopsMax;
                Assert.Equal(isOwner, sim.Attempts[^1].Node != other.Id);
            }
        });
    }

    [Fact]
    public void A_call_over_the_hop_limit_fails_if_its_affinity_excludes_the_current_node()
    {
        var sim = new ClusterSim();
        sim.App("echo")
            .Function("say", null, _ => Task.CompletedTask)
            .On("say", new() { NodeIds = [3] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var request = new InvocationRequest("echo/say") { Hops = CallLimits.HopsMax + 1 };
            var response = await sim.Nodes[1]
                .On(async () => await sim.Nodes[1].Node.Invoker.InvokeAsync(request));
            Assert.Equal(InvocationStatus.Unavailable, response.Status);
            Assert.Contains("was forwarded", response.Error);
            Assert.Empty(sim.Attempts);
        });
    }

    /// <summary>Creates an app whose function crashes the first node that runs it.</summary>
    private static TestApp DiesOnce(ClusterSim sim) =>
        sim.App("fragile")
            .Function(
                "run",
                null,
                async _ =>
                {
                    if (sim.Attempts.Count == 1)
                    {
                        sim.Crash(sim.Attempts[0].Node);
                        await new TaskCompletionSource().Task;
                    }
                }
            );

    /// <summary>Returns a node that forwards the call.</summary>
    private static ClusterSimNode CallerOf(ClusterSim sim)
    {
        var address = new Apps.FunctionAddress("fragile", "run");
        var view = sim.Nodes[1].Node.Cluster!.View;
        var request = new SchedulingRequest(
            address,
            TriggerKind.Host,
            new("fragile", 0),
            null,
            new NodeId(1)
        );
        return sim.Other(new HashScheduler().Pick(request, view)!.Value.Value);
    }
}
