using Waverless.Apps;
using Waverless.Cluster.Splitting;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Splitting;

[ExpectsLog(Faults.Peers | Faults.Store | Faults.Database)]
public sealed class LostOutputTests
{
    private readonly string _text = WordCount.Text(lines: 40);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Deleted_files_are_computed_again_without_effects_or_attempts(
        bool hasChain,
        bool isLate
    )
    {
        var sim = new ClusterSim();
        var scratch = FaultyScratch.AddTo(sim);
        var app = new WatchedCount { HasChain = hasChain };
        app.Declare(sim.App("words"), shares: 40);
        var hasDeleted = false;
        app.Before = call =>
        {
            Assert.Equal(1, call.Invocation.Attempt);
            if (
                !hasDeleted
                && call.Invocation.Function.Name == (hasChain && !isLate ? "middle" : "reduce")
            )
            {
                hasDeleted = true;
                scratch.ForEach(files => files.DeleteAll());
            }

            return Task.CompletedTask;
        };
        sim.Run(async () =>
        {
            var run = await RunAsync(sim);

            await app.AssertExactAsync(sim.Nodes[1], run, _text);
            await app.AssertEffectsOnceAsync(sim, run.Stages[0].Done);
            Assert.InRange(app.Maps, run.Stages[0].Done + 1, 2 * run.Stages[0].Done);
            Assert.All(scratch, files => Assert.Empty(files.ListGroups()));
            Assert.Empty(await sim.Nodes[1].IntermediateKeysAsync());
        });
    }

    [Fact]
    public void A_function_with_an_output_in_the_middle_of_a_chain_does_not_run_again()
    {
        var sim = new ClusterSim();
        var scratch = FaultyScratch.AddTo(sim);
        var app = new WatchedCount { HasChain = true };
        var output = KeyPattern.Parse("middle_{}_{}");
        app.Declare(sim.App("words"), shares: 40)
            .With("middle", one => one with { Gather = one.Gather! with { Output = output } });
        var calls = new List<string>();
        app.Before = call =>
        {
            if (call.Invocation.Function.Name == "reduce" && !calls.Contains("reduce"))
            {
                scratch.ForEach(files => files.DeleteAll());
            }

            calls.Add(call.Invocation.Function.Name);
            return Task.CompletedTask;
        };
        sim.Run(async () =>
        {
            var run = await RunAsync(sim);

            await app.AssertExactAsync(sim.Nodes[1], run, _text);
            Assert.Equal(3, calls.Count(name => name == "middle"));
        });
    }

    [Fact]
    public void Other_lines_are_accepted_before_any_commit_and_a_running_share_starts_again()
    {
        var sim = new ClusterSim();
        var scratch = FaultyScratch.AddTo(sim);
        var app = new WatchedCount { IsRandom = true };
        app.Declare(sim.App("words"), partitions: 1, shares: 2);
        var shares = 0;
        app.Before = async call =>
        {
            switch (call.Invocation.Function.Name == "reduce" ? ++shares : 0)
            {
                case 1:
                    await sim.Loop.DelayAsync(20);
                    break;
                case 2:
                    scratch.ForEach(files => files.DeleteAll());
                    throw new Invocations.InvocationRefusedException(
                        Invocations.InvocationStatus.Unavailable,
                        "Later."
                    );
            }
        };
        sim.Run(async () =>
        {
            var run = await RunAsync(sim);

            await app.AssertExactAsync(sim.Nodes[1], run, _text);
            await app.AssertEffectsOnceAsync(sim, run.Stages[0].Done);
            Assert.Equal(4, shares);
        });
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("durable")]
    [InlineData("immediate")]
    public void Other_lines_fail_the_run_after_a_commit_unless_the_output_has_a_copy(string kind)
    {
        var sim = new ClusterSim();
        var scratch = FaultyScratch.AddTo(sim);
        var app = new WatchedCount { IsRandom = true, IsDurable = kind == "durable" };
        app.Declare(sim.App("words"), shares: 40)
            .With(
                "map",
                map => kind == "immediate" ? map with { Commit = CommitMode.Immediate } : map
            );
        app.Before = call =>
        {
            if (
                call.Invocation.Function.Name == "reduce"
                && call.Text.Contains("mark0\t", StringComparison.Ordinal)
            )
            {
                scratch.ForEach(files => files.DeleteAll());
            }

            return Task.CompletedTask;
        };
        sim.Run(async () =>
        {
            var run = await RunAsync(sim);

            if (kind == "plain")
            {
                Assert.Equal((SplitRunState.Failed, "map"), (run.State, run.FailedFunction));
                Assert.Contains("returned other lines", run.Error, StringComparison.Ordinal);
            }
            else
            {
                await app.AssertExactAsync(sim.Nodes[1], run, _text);
                Assert.Equal(run.Stages[0].Done, app.Maps);
            }

            await app.AssertEffectsOnceAsync(sim, run.Stages[0].Done);
            await FaultyScratch.AssertNoneLeftAsync(sim);
        });
    }

    [FullRunTheory]
    [InlineData(true, 5, false)]
    [InlineData(true, 100, true)]
    [InlineData(false, 70, false)]
    public void Only_a_long_absence_with_a_database_needs_a_recomputation(
        bool hasDatabase,
        int seconds,
        bool isRecomputed
    )
    {
        var sim = new ClusterSim(1, 3, hasDatabase ? loop => new SimDatabase(loop) : null);
        var app = new WatchedCount();
        app.Declare(sim.App("words"), shares: 40);
        var gathering = new TaskCompletionSource();
        app.Before = call =>
        {
            if (call.Invocation.Function.Name == "reduce")
            {
                gathering.TrySetResult();
            }

            return sim.Loop.DelayAsync(0.1);
        };
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Loop.DelayAsync(hasDatabase ? 60 : 0);
            await sim.Nodes[1].StartAsync(WordCount.StreamOf(_text));
            await sim.UntilAsync(() => gathering.Task.IsCompleted);
            var maps = app.Maps;
            Assert.NotEmpty(sim.Scratch[3].ListGroups());
            sim.Crash(3);
            await sim.Loop.DelayAsync(seconds);
            Assert.Equal(isRecomputed, app.Maps > maps);
            Assert.Equal(
                hasDatabase && seconds > ShuffleRequests.AbsenceTimeout.TotalSeconds,
                sim.Scratch[1].ListGroups().Count == 0
            );
            await sim.BootAsync(3);
            var run = await sim.Nodes[1].WaitAsync();

            await app.AssertExactAsync(sim.Nodes[1], run, _text);
            Assert.Equal(isRecomputed, app.Maps > maps);
            await FaultyScratch.AssertNoneLeftAsync(sim);
        });
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public void A_full_disk_fails_the_run_and_is_named()
    {
        var sim = new ClusterSim();
        FaultyScratch.AddTo(sim).ForEach(files => files.IsFull = true);
        WordCount.Declare(sim.App("words"));
        sim.Run(async () =>
        {
            var run = await RunAsync(sim);

            Assert.Equal(SplitRunState.Failed, run.State);
            Assert.Contains("folder 'scratch'", run.Error, StringComparison.Ordinal);
            Assert.Contains("No space left", run.Error, StringComparison.Ordinal);
        });
    }

    private async Task<SplitRun> RunAsync(ClusterSim sim)
    {
        await sim.ConvergedAsync();
        await sim.Nodes[1].StartAsync(WordCount.StreamOf(_text));
        return await sim.Nodes[1].WaitAsync();
    }
}
