using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>A function starts a workflow with both <c>RestartIfEnded</c> and a delay.</summary>
public sealed class DelayedRestartTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cancellation_during_the_delay_prevents_the_start(bool hasEarlierRun)
    {
        await using var flow = await StartAsync();
        if (hasEarlierRun)
        {
            await flow.BeginAsync("earlier", "1");
        }

        await ScheduleAsync(flow, hours: 1);
        await flow.Workflows.CancelAsync(FlowHost.Function, "1");
        await flow.AdvanceAsync(Hour * 2);

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync("1")).State);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_rescheduled_workflow_starts_at_the_new_time(int secondsBetween)
    {
        await using var flow = await StartAsync();
        await ScheduleAsync(flow, hours: 1);
        await flow.Workflows.CancelAsync(FlowHost.Function, "1");
        await flow.AdvanceAsync(TimeSpan.FromSeconds(secondsBetween));

        await ScheduleAsync(flow, hours: 3);
        await flow.AdvanceAsync(Hour * 2);
        Assert.Equal(WorkflowState.Running, (await flow.FindAsync("1")).State);
        await flow.AdvanceAsync(Hour);

        Assert.Equal("\"after 3\"", await flow.ResultAsync("1"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_run_that_ends_during_the_delay_is_replaced(int secondsBetween)
    {
        await using var flow = await StartAsync();
        await ScheduleAsync(flow, hours: 1);
        await flow.AdvanceAsync(TimeSpan.FromSeconds(secondsBetween));
        await ScheduleAsync(flow, hours: 3);

        await flow.AdvanceAsync(Hour * 2);
        Assert.Equal("\"after 1\"", await flow.ResultAsync("1"));
        await flow.AdvanceAsync(Hour);
        Assert.Equal("\"after 3\"", await flow.ResultAsync("1"));
    }

    private static async Task ScheduleAsync(FlowHost flow, int hours)
    {
        await flow.Host.Invoke("app/schedule", hours);
        await flow.Host.RunUntilIdleAsync();
    }

    private static Task<FlowHost> StartAsync() =>
        FlowHost.StartAsync(
            (_, input) => Task.FromResult(input),
            waverless =>
                waverless.AddFunction(
                    "app/schedule",
                    (int hours, FunctionContext context) =>
                        context.StartWorkflowAsync(
                            FlowHost.Function,
                            $"after {hours}",
                            new WorkflowOptions
                            {
                                Id = "1",
                                Delay = Hour * hours,
                                RestartIfEnded = true,
                            }
                        ),
                    f => f.Rpc().Sends(FlowHost.Function)
                )
        );
}
