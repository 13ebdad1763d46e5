using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Jobs;

public sealed class JobRemovalTests
{
    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.EventFailed)]
    public void Cancelled_jobs_leave_a_spilled_lane_and_the_others_run_once_in_order(bool isPaused)
    {
        for (var seed = 1; seed <= DeepRun.Choose(4, 150); seed++)
        {
            var sim = new Sim(seed) { Settings = new() { Events = new() { LaneMemoryMax = 8 } } };
            var (ran, ids, cancelled) = (
                new List<string>(),
                new List<string>(),
                new List<string>()
            );
            sim.App("app")
                .Function(
                    "work",
                    f => f.OnMessage(),
                    async call =>
                    {
                        await sim.DelayAsync(sim.Random.Next(5));
                        ran.Add(sim.Random.Next(8) == 0 ? throw new IOException() : call.Text);
                    }
                );
            sim.Run(async () =>
            {
                var node = await sim.BootAsync();
                var jobs = node.Node.Jobs;
                await PauseAsync(node, true);
                for (var i = 0; i < 60; i++)
                {
                    ids.Add(
                        await jobs.EnqueueTextAsync(
                            "app/work",
                            $"{i % 4}-{i:00}",
                            new JobOptions
                            {
                                OrderingKey = i % 4 < 2 ? $"{i % 4}" : null,
                                Delay = TimeSpan.FromSeconds(i % 4 == 3 ? 5 : 0),
                                FairnessKey = sim.Random.Next(4) == 0 ? "other" : null,
                                Priority =
                                    sim.Random.Next(6) == 0
                                        ? MessagePriority.High
                                        : MessagePriority.Normal,
                            }
                        )
                    );
                }

                await PauseAsync(node, isPaused);
                node.Engine.Delay = () => sim.Random.Next(3);
                foreach (var (i, id) in ids.Index().OrderBy(_ => sim.Random.Next()).Take(40))
                {
                    if (
                        await jobs.CancelAsync(id)
                        && (await jobs.WaitAsync(id))!.State == JobState.Cancelled
                    )
                    {
                        cancelled.Add($"{i % 4}-{i:00}");
                    }
                }

                Assert.InRange(await node.StoredEventsAsync("app"), 0, 20);
                await PauseAsync(node, false);
                await sim.UntilAsync(() => ran.Count + cancelled.Count >= ids.Count);
                await node.DrainedAsync("app");
                Assert.Equal(0, await node.StoredEventsAsync("app"));
                Assert.Equal(0, node.Node.Events.Lane(new("app", 0), "work").Queue.Count);
            });

            Assert.Distinct(ran.Concat(cancelled));
            Assert.All(
                ran.Where(one => one[0] < '2').GroupBy(one => one[0]),
                key => Assert.Equal(key.Order(StringComparer.Ordinal), key)
            );
        }
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public void Another_node_removes_a_delayed_job_and_stops_the_retry_of_a_running_job()
    {
        var (sim, runs, fail) = (new ClusterSim(nodes: 3), 0, new TaskCompletionSource());
        sim.App("app")
            .Answers(
                "work",
                f => f.OnMessage(),
                async _ =>
                {
                    runs++;
                    await fail.Task;
                    return InvocationResult.Fail(InvocationStatus.Failed, "down");
                }
            );
        var home = sim.OwnerOf("app");
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var (owner, other) = (sim.Nodes[home], sim.Nodes.Values.First(node => node.Id != home));
            var (jobs, later) = (other.Node.Jobs, new JobOptions { Delay = TimeSpan.FromDays(1) });
            var delayed = await other.On(async () =>
                await jobs.EnqueueTextAsync("app/work", "", later)
            );
            var id = await other.On(async () => await jobs.EnqueueTextAsync("app/work", ""));
            await sim.UntilAsync(() => runs == 1);

            Assert.True(await other.On(async () => await jobs.CancelAsync(delayed)));
            Assert.True(await other.On(async () => await jobs.CancelAsync(id)));
            fail.SetResult();

            Assert.Equal(
                JobState.Cancelled,
                (await other.On(async () => await jobs.WaitAsync(id)))!.State
            );
            Assert.Equal(1, runs);
            Assert.Empty(
                await owner.On(async () =>
                    await owner.Node.Engine.ReadEventsAsync(
                        new("app", 0),
                        new("work", Events.EventState.Delayed),
                        default,
                        1,
                        default
                    )
                )
            );
        });
    }

    [Fact]
    public void A_job_in_transit_from_a_long_function_can_be_cancelled()
    {
        var sim = new Sim();
        sim.App("app").Function("work", f => f.OnMessage(), _ => Task.CompletedTask);
        sim.App("from").Function("idle", f => f.Rpc().Writes("k"), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            var id = node.Node.Jobs.NewId("app/work");
            await sim.DelayAsync(60_000);
            node.Engine.Delay = () => sim.Random.Next(20);
            var batch = new KvBatch()
                .Set("k", "v"u8)
                .EnqueueJob(id, "app/work", ""u8, new() { Delay = TimeSpan.FromDays(1) });
            Assert.True((await node.Store("from").CommitAsync(batch)).IsCommitted);

            Assert.True(await node.Node.Jobs.CancelAsync(id));
            await sim.DelayAsync(1_000);

            Assert.Empty(
                await node.Engine.ReadEventsAsync(
                    new("app", 0),
                    new("work", Events.EventState.Delayed),
                    default,
                    1,
                    default
                )
            );
        });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_cancelled_job_leaves_a_paused_lane_after_a_crash_at_its_removal(int days)
    {
        var sim = new Sim();
        sim.App("app").Function("work", f => f.OnMessage(), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            await PauseAsync(node, true);
            var id = await node.Node.Jobs.EnqueueTextAsync(
                "app/work",
                "",
                new() { Delay = TimeSpan.FromDays(days) }
            );
            node.Engine.CrashBefore = (_, commit) => commit.CompletionCount > 0;
            _ = node.Node.Jobs.CancelAsync(id).AsTask();
            await sim.UntilAsync(() => node.IsDead);
            node = await sim.BootAsync();
            var query = new Events.EventQuery(
                "work",
                days == 0 ? Events.EventState.Ready : Events.EventState.Delayed
            );
            Assert.Single(
                await node.Engine.ReadEventsAsync(new("app", 0), query, default, 1, default)
            );

            await sim.DelayAsync(61_000);

            Assert.Empty(
                await node.Engine.ReadEventsAsync(new("app", 0), query, default, 1, default)
            );
        });
    }

    [Theory]
    [InlineData(JobState.Waiting, true)]
    [InlineData(JobState.Cancelled, true)]
    [InlineData(JobState.Cancelled, false)]
    public void The_status_of_an_earlier_release_lasts_while_its_job_waits(
        JobState state,
        bool restarts
    )
    {
        var (sim, runs) = (new Sim(), 0);
        sim.App("app").Function("work", f => f.OnMessage(), _ => Task.FromResult(++runs));
        sim.Loop.Run(
            async () =>
            {
                var node = await sim.BootAsync();
                await PauseAsync(node, true);
                var id = await node.Node.Jobs.EnqueueTextAsync("app/work", "");
                Assert.True(JobId.TryParse(id, out var parsed));
                var (key, commit) = (JobRecords.StoreKeyOf(parsed.Key), new Commit());
                var status = JobJson.Write(
                    (await node.Node.Jobs.FindAsync(id))! with
                    {
                        State = state,
                    }
                );
                commit.PutFor(key, status, 30 * TimeSpan.MillisecondsPerDay, KeyArea.System);
                commit.Stamp(default, sim.Time.GetUtcNow().ToUnixTimeMilliseconds(), 0);
                await node.Engine.CommitAsync(parsed.Home, commit, default);
                if (restarts)
                {
                    node.Crash();
                    node = await sim.BootAsync();
                }

                await sim.Loop.DelayAsync(TimeSpan.FromDays(restarts ? 0.001 : 1.001));
                var stored = await new RecordReader(node.Engine, parsed.Home).ReadEntryAsync(key);
                Assert.Equal(0, stored?.DeadlineMs);
                await PauseAsync(node, false);
                await node.DrainedAsync("app");
            },
            TimeSpan.FromDays(2)
        );

        Assert.Equal(state == JobState.Waiting ? 1 : 0, runs);
    }

    private static async Task PauseAsync(SimNode node, bool isPaused) =>
        await node.Node.RuleStore.ChangeAsync(
            new RuleScope("app", null, null),
            rule => rule with { IsPaused = isPaused },
            default
        );
}
