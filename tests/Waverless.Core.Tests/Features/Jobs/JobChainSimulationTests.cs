using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs.Methods;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;
using Waverless.Timers;

namespace Waverless.Jobs;

/// <summary>Kills nodes while jobs wait for each other, and a timer enqueues jobs.</summary>
[ExpectsLog(Faults.Functions | Faults.Store | Faults.Peers | Faults.Database)]
public sealed class JobChainSimulationTests
{
    private const int Count = 30;

    [FullRunTheory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Continuations_and_the_jobs_of_a_timer_take_effect_once_and_in_order(
        int nodes,
        bool hasDatabase
    ) => SimSeeds.Run(quick: 2, full: 10, seed => Run(seed, nodes, hasDatabase));

    private static void Run(int seed, int nodes, bool hasDatabase)
    {
        var random = new Random(seed);
        var sim = new ClusterSim(seed, nodes, hasDatabase ? loop => new SimDatabase(loop) : null);
        sim.Functions = _ => new([Job(sim, "first"), Job(sim, "second")], _ => 1);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var predecessors = Enumerable
                .Range(0, Count)
                .Select(at => random.Next(-1, at))
                .ToList();
            List<string> ids = [];
            await OnAnyAsync(sim, node => EnqueueAsync(node, ids, predecessors));
            for (var kills = 0; kills < 4; kills++)
            {
                await sim.Loop.DelayAsync(random.Next(1, 12));
                var victim = (uint)random.Next(1, nodes + 1);
                sim.Crash(victim);
                await sim.Loop.DelayAsync(random.Next(1, 5));
                await sim.BootAsync(victim);
                await sim.ConvergedAsync();
            }

            await OnAnyAsync(sim, node => node.Timers("first").DeleteAsync("tick").AsTask());
            await sim.Loop.DelayAsync(600);
            await OnAnyAsync(sim, node => CheckAsync(node, ids, predecessors));
        });
    }

    private static Task OnAnyAsync(ClusterSim sim, Func<Node, Task> action)
    {
        var any = sim.Nodes.Values.First();
        return any.Scheduler.Start(() => action(any.Node));
    }

    /// <summary>Returns a job that takes a second, and adds a mark to the key in its payload.</summary>
    private static FunctionRegistration Job(ClusterSim sim, string app) =>
        FunctionRegistration.ForContext(
            $"{app}/mark",
            async context =>
            {
                var key = $"mark_{Encoding.UTF8.GetString(context.Payload.Bytes)}";
                await sim.Loop.DelayAsync(1);
                await context.SetTextAsync(key, $"{await context.GetTextAsync(key)}x");
                return InvocationResult.Completed(
                    Encoding.UTF8.GetBytes((await context.GetTextAsync(key))!)
                );
            },
            f => JobBinding.Declare(f).Reads("mark_{}").Writes("mark_{}")
        );

    private static async Task EnqueueAsync(Node node, List<string> ids, List<int> predecessors)
    {
        var often = FunctionTimer.Every(TimeSpan.FromMilliseconds(400));
        await node.Timers("first").SetAsync(new NamedTimer("tick", "mark", often).WithText("tick"));
        foreach (var (at, predecessor) in predecessors.Index())
        {
            var options = new JobOptions { After = predecessor < 0 ? null : ids[predecessor] };
            var function = at % 2 == 0 ? "first/mark" : "second/mark";
            ids.Add(await node.Jobs.EnqueueTextAsync(function, $"{at}", options));
        }
    }

    private static async Task CheckAsync(Node node, List<string> ids, List<int> predecessors)
    {
        var all = (await node.Jobs.ListAsync(new() { Limit = JobQuery.PageMax })).Jobs;
        Assert.All(all, job => Assert.Equal(JobState.Succeeded, job.State));
        var chained = ids.ConvertAll(id => all.Single(job => job.Id == id));
        foreach (var (job, predecessor) in chained.Zip(predecessors))
        {
            Assert.Equal("x", job.Result?.Text);
            Assert.Equal(predecessor < 0 ? null : ids[predecessor], job.Details.StartedBy?.Job);
            Assert.True(predecessor < 0 || chained[predecessor].EndedAt <= job.StartedAt);
        }

        var ticks = all.Except(chained).Reverse().ToList();
        Assert.True(ticks.Count > 1);
        Assert.All(ticks, job => Assert.Equal(new(JobOrigin.Timer, "tick"), job.Details.StartedBy));
        Assert.Equal(
            Enumerable.Range(1, ticks.Count),
            ticks.Select(job => job.Result!.Value.Body.Length)
        );
        foreach (var (previous, next) in ticks.Zip(ticks.Skip(1)))
        {
            Assert.True(previous.EndedAt <= next.CreatedAt);
        }
    }
}
