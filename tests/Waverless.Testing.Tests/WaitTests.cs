using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Workflows;

namespace Waverless.Testing;

/// <summary>Waits for workflows and jobs in the test host.</summary>
public sealed class WaitTests : IAsyncLifetime
{
    private WaverlessTestHost _host = null!;

    private IWorkflows Workflows => _host.Services.GetRequiredService<IWorkflows>();

    public async ValueTask InitializeAsync() =>
        _host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/job", () => { }, f => f.OnMessage())
                .AddWorkflow(
                    "a/wait",
                    (WorkflowContext flow, int _) => (Task)flow.WaitForEvent("go")
                )
                .AddWorkflow(
                    "a/count",
                    (WorkflowContext flow, (int Done, int Left) state) =>
                    {
                        if (state.Left > 0)
                        {
                            flow.ContinueAsNew((state.Done + 1, state.Left - 1));
                        }

                        return Task.FromResult(state.Done);
                    }
                )
        );

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public async Task The_host_is_idle_only_after_the_last_continuation()
    {
        var id = await Workflows.StartAsync("a/count", (0, 100));
        await _host.RunUntilIdleAsync();

        Assert.Equal(100, (await Workflows.FindAsync("a/count", id))!.Result?.ReadJson<int>());
    }

    [Fact]
    public async Task A_wait_ends_after_the_last_continuation()
    {
        var id = await Workflows.StartAsync("a/count", (0, 100));

        Assert.Equal(100, (await Workflows.WaitAsync("a/count", id))!.Result?.ReadJson<int>());
    }

    [Fact]
    public async Task A_timed_out_wait_for_a_workflow_names_the_missing_event()
    {
        var id = await Workflows.StartAsync("a/wait", 0);

        var message = await ExplainAsync(() => Workflows.WaitAsync("a/wait", id).AsTask());

        Assert.Contains("'go'", message);
    }

    [Fact]
    public async Task A_timed_out_wait_for_a_delayed_job_reports_the_due_time()
    {
        var jobs = _host.Services.GetRequiredService<IJobs>();
        var id = await jobs.EnqueueTextAsync(
            "a/job",
            "",
            new JobOptions { Delay = TimeSpan.FromHours(1) }
        );

        var message = await ExplainAsync(() => jobs.WaitAsync(id).AsTask());

        Assert.Contains("due in 01:00:00. In a test, time passes only in AdvanceAsync.", message);
    }

    private async Task<string> ExplainAsync(Func<Task> wait)
    {
        await _host.RunUntilIdleAsync();
        _host.Services.GetRequiredService<IOptions<WaverlessTestOptions>>().Value.Timeout =
            TimeSpan.FromMilliseconds(1);
        return (await Assert.ThrowsAsync<TimeoutException>(wait)).Message;
    }
}
