using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Jobs;

/// <summary>A job that waits for another job costs nothing, and starts when that job ends.</summary>
public sealed class JobWaitTests
{
    private static readonly JobOptions Later = new() { Delay = TimeSpan.FromSeconds(40) };

    [FullRunTheory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Each_job_of_a_random_tree_starts_at_the_end_of_its_predecessor(
        int nodes,
        bool hasDatabase
    ) => SimSeeds.Run(quick: 1, full: 10, seed => RunTree(seed, nodes, hasDatabase));

    [Fact]
    public void Waiting_jobs_make_no_commits()
    {
        var sim = new Sim();
        AddApp(sim.App("app"));
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            var ids = await EnqueueFollowersAsync(node, count: 20);
            await sim.DelayAsync(5_000);
            var commits = 0;
            node.Engine.Fault = (_, _) =>
            {
                commits++;
                return null;
            };

            await sim.DelayAsync(30_000);
            Assert.Equal(0, commits);

            await sim.DelayAsync(6_000);
            await AssertSucceededAsync(node, ids);
        });
    }

    [Fact]
    public void More_waiting_jobs_than_fit_into_memory_do_not_block_their_predecessor()
    {
        var sim = new Sim { Settings = new() { Events = new() { LanePostponedMax = 16 } } };
        AddApp(sim.App("app"));
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            var ids = await EnqueueFollowersAsync(node, count: 12);

            await sim.DelayAsync(120_000);

            await AssertSucceededAsync(node, ids);
        });
    }

    private static void AddApp(TestApp app) =>
        app.Function("work", f => f.OnMessage(), _ => Task.CompletedTask);

    private static async Task<List<string>> EnqueueFollowersAsync(SimNode node, int count)
    {
        List<string> ids = [await node.Node.Jobs.EnqueueTextAsync("app/work", "", Later)];
        while (ids.Count <= count)
        {
            ids.Add(
                await node.Node.Jobs.EnqueueTextAsync("app/work", "", new() { After = ids[0] })
            );
        }

        return ids;
    }

    private static async Task AssertSucceededAsync(SimNode node, List<string> ids)
    {
        foreach (var id in ids)
        {
            Assert.Equal(JobState.Succeeded, (await node.Node.Jobs.FindAsync(id))!.State);
        }
    }

    private static void RunTree(int seed, int nodes, bool hasDatabase)
    {
        var random = new Random(seed);
        var sim = new ClusterSim(seed, nodes, hasDatabase ? loop => new SimDatabase(loop) : null);
        string[] apps = ["a", "b", "c", "d"];
        Array.ForEach(apps, app => AddApp(sim.App(app)));
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Loop.DelayAsync(20);
            var any = sim.Nodes.Values.First();
            var jobs = any.Node.Jobs;
            List<(string Id, string? After)> tree = [];
            await any.Scheduler.Start(async () =>
            {
                tree.Add((await jobs.EnqueueTextAsync("a/work", "", Later), null));
                while (tree.Count < 25)
                {
                    var after = tree[Math.Max(0, tree.Count - random.Next(1, 4))].Id;
                    var function = $"{apps[random.Next(apps.Length)]}/work";
                    tree.Add(
                        (await jobs.EnqueueTextAsync(function, "", new() { After = after }), after)
                    );
                }
            });

            await sim.Loop.DelayAsync(60);

            await any.Scheduler.Start(async () =>
            {
                foreach (var (id, after) in tree.Skip(1))
                {
                    var gap =
                        (await jobs.FindAsync(id))!.StartedAt
                        - (await jobs.FindAsync(after!))!.EndedAt;
                    Assert.InRange(gap!.Value.TotalSeconds, -0.01, 1);
                }
            });
        });
    }
}
