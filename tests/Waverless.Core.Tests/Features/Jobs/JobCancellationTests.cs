using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Jobs;

/// <summary>Jobs can be cancelled from every node, before they start and while they run.</summary>
public sealed class JobCancellationTests
{
    private readonly Sim _sim = new();
    private int _runs;

    [Fact]
    public void A_job_cancelled_while_waiting_never_runs()
    {
        AddApp(_sim.App("app"));

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var options = new JobOptions { Delay = TimeSpan.FromSeconds(60) };
            var id = await node.Node.Jobs.EnqueueTextAsync("app/wait", "", options);

            Assert.True(await node.Node.Jobs.CancelAsync(id));
            Assert.False(await node.Node.Jobs.CancelAsync(id));
            node.Crash();
            node = await _sim.BootAsync();
            await _sim.DelayAsync(61_000);

            Assert.Equal(0, _runs);
            Assert.Equal(JobState.Cancelled, (await node.Node.Jobs.FindAsync(id))!.State);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Fact]
    public void A_job_cancelled_while_running_stops_and_is_not_retried()
    {
        AddApp(_sim.App("app"));

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var id = await node.Node.Jobs.EnqueueTextAsync("app/wait", "");
            await _sim.UntilAsync(() => _runs == 1);

            Assert.True(await node.Node.Jobs.CancelAsync(id));
            var job = await node.Node.Jobs.WaitAsync(id);
            await _sim.DelayAsync(10_000);

            Assert.Equal((JobState.Cancelled, 1), (job!.State, job.Attempts));
            Assert.Equal(1, _runs);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
            Assert.Empty(await node.DeadAsync("app", "wait"));
        });
    }

    [Fact]
    public void A_job_that_completes_despite_cancellation_counts_as_succeeded()
    {
        _sim.App("app")
            .Function(
                "stubborn",
                f => f.OnMessage(),
                async _ =>
                {
                    _runs++;
                    await _sim.DelayAsync(1_000);
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var id = await node.Node.Jobs.EnqueueTextAsync("app/stubborn", "");
            await _sim.UntilAsync(() => _runs == 1);
            Assert.True(await node.Node.Jobs.CancelAsync(id));
            Assert.True((await node.Node.Jobs.FindAsync(id))!.IsCancelling);
            Assert.Equal(JobState.Succeeded, (await node.Node.Jobs.WaitAsync(id))!.State);
        });
    }

    [Fact]
    public void A_job_of_another_node_can_be_read_and_cancelled()
    {
        var sim = new ClusterSim(nodes: 3);
        AddApp(sim.App("app"));
        var home = sim.OwnerOf("app");
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var other = sim.Nodes.Values.First(node => node.Id != home);
            var jobs = other.Node.Jobs;
            var id = await other.On(async () => await jobs.EnqueueTextAsync("app/wait", ""));
            await sim.UntilAsync(() => _runs == 1);

            var running = await other.On(async () => await jobs.FindAsync(id));
            Assert.True(await other.On(async () => await jobs.CancelAsync(id)));
            var ended = await other.On(async () => await jobs.WaitAsync(id));
            var page = await other.On(async () => await jobs.ListAsync());

            Assert.Equal(JobState.Running, running!.State);
            Assert.Equal(JobState.Cancelled, ended!.State);
            Assert.Equal([ended], page.Jobs);
            Assert.Equal(1, _runs);
        });
    }

    [Fact]
    public void A_job_that_its_owner_places_on_another_node_keeps_its_result()
    {
        var sim = new ClusterSim(nodes: 3);
        var app = sim.App("app");
        var home = sim.OwnerOf("app");
        FunctionAffinity elsewhere = new() { NodeIds = [(int)(home % 3) + 1] };
        app.Answers("atomic", f => f.OnMessage(), Answer)
            .Answers("immediate", f => f.OnMessage().Commit(CommitMode.Immediate), Answer)
            .On("atomic", elsewhere)
            .On("immediate", elsewhere);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var node = sim.Nodes[home];
            var jobs = node.Node.Jobs;
            foreach (var function in new[] { "atomic", "immediate" })
            {
                var id = await node.On(async () =>
                    await jobs.EnqueueTextAsync($"app/{function}", "")
                );
                var job = await node.On(async () => await jobs.WaitAsync(id));
                Assert.Equal((JobState.Succeeded, "ok"), (job!.State, job.Result!.Value.Text));
            }

            Assert.All(sim.Attempts, attempt => Assert.NotEqual(home, attempt.Node));
        });

        static ValueTask<InvocationResult> Answer(ScriptCall call) =>
            new(InvocationResult.Completed("ok"u8.ToArray()));
    }

    [Theory]
    [InlineData("wait", JobState.Cancelled)]
    [InlineData("stubborn", JobState.Succeeded)]
    public void The_owner_awaits_a_cancelled_job_on_another_node(string function, JobState expected)
    {
        var sim = new ClusterSim(nodes: 3);
        var app = sim.App("app");
        var home = sim.OwnerOf("app");
        AddApp(app);
        app.Function(
                "stubborn",
                f => f.OnMessage(),
                async _ => await Task.Delay(TimeSpan.FromSeconds(++_runs * 4), sim.Loop.Clock)
            )
            .On(function, new FunctionAffinity { NodeIds = [(int)(home % 3) + 1] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var (node, jobs) = (sim.Nodes[home], sim.Nodes[home].Node.Jobs);
            var id = await node.On(async () => await jobs.EnqueueTextAsync($"app/{function}", ""));
            await sim.UntilAsync(() => _runs == 1);

            Assert.True(await node.On(async () => await jobs.CancelAsync(id)));

            var job = await node.On(async () => await jobs.WaitAsync(id));
            Assert.Equal(expected, job!.State);
            Assert.InRange((job.EndedAt!.Value - job.CreatedAt).TotalSeconds, 0, 6);
        });
    }

    private void AddApp(TestApp app) =>
        app.Answers(
            "wait",
            f => f.OnMessage(),
            async call =>
            {
                _runs++;
                try
                {
                    await new TaskCompletionSource().Task.OrCancelledAsync(call.Cancellation);
                }
                catch (OperationCanceledException)
                {
                    return InvocationResult.Fail(InvocationStatus.Cancelled, "cancelled");
                }

                return InvocationResult.Completed();
            }
        );
}
