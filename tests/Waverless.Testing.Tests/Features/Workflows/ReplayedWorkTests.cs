using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Testing.Workflows;

/// <summary>Replays of the dead letters of jobs, and of the calls of workflows.</summary>
[ExpectsLog(Faults.Functions, LogId.WorkflowFailed)]
public sealed class ReplayedWorkTests
{
    private int _runs;

    [Fact]
    public async Task A_call_whose_failure_its_workflow_has_received_is_not_replayed()
    {
        await using var flow = await StartAsync();
        await Assert.ThrowsAsync<FailedEventsException>(() => flow.BeginAsync());
        var letters = flow.Host.DeadLetters;
        var letter = Assert.Single((await letters.ListAsync(new())).Letters);

        var refusal = await Assert.ThrowsAsync<StorageException>(async () =>
            await letters.ReplayAsync(letter.Id)
        );
        var replayed = await letters.ReplayAllAsync(new());
        await flow.Host.RunUntilIdleAsync();

        Assert.Contains("Retry the workflow", refusal.Message);
        Assert.Equal((0, 1), (replayed, _runs));
        Assert.True(await letters.DropAsync(letter.Id));
    }

    [Theory]
    [InlineData(false, JobState.Succeeded, 2)]
    [InlineData(true, JobState.Cancelled, 1)]
    public async Task A_replayed_job_waits_and_can_be_cancelled(
        bool cancels,
        JobState end,
        int runs
    )
    {
        await using var flow = await StartAsync();
        var (host, target) = (flow.Host, FlowTarget.ForApp("app"));
        var jobs = host.Services.GetRequiredService<IJobs>();
        var id = await jobs.EnqueueAsync("app/charge");
        await Assert.ThrowsAsync<FailedEventsException>(() => host.RunUntilIdleAsync());
        await host.Flow.PauseAsync(target);

        Assert.Equal(1, await host.DeadLetters.ReplayAllAsync(new()));

        Assert.Equal(JobState.Waiting, (await jobs.FindAsync(id))!.State);
        Assert.Equal(cancels, cancels && await jobs.CancelAsync(id));
        await host.Flow.ResumeAsync(target);
        await host.RunUntilIdleAsync();
        Assert.Equal((end, runs), ((await jobs.FindAsync(id))!.State, _runs));
    }

    private Task<FlowHost> StartAsync() =>
        FlowHost.StartAsync(
            async (flow, _) => (await flow.Call<string>("app/charge", ""))!,
            waverless =>
                waverless.AddFunction(
                    "app/charge",
                    () => ++_runs == 1 ? throw new IOException("no bank") : "charged",
                    f => f.Rpc().OnMessage().Retry(attempts: 1)
                )
        );
}
