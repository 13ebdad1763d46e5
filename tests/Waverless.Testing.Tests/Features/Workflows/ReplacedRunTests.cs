using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>A run that was ended or replaced has no later effects.</summary>
public sealed class ReplacedRunTests
{
    private static readonly WorkflowOptions Delayed = new()
    {
        Id = "1",
        Delay = TimeSpan.FromDays(20),
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_delayed_workflow_starts_after_the_retention_time(bool isFromFunction)
    {
        await using var flow = await ScheduleAsync(isFromFunction);

        await flow.AdvanceAsync(Delayed.Delay);

        Assert.Equal("\"old\"", await flow.ResultAsync("1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cancelled_workflow_does_not_start_after_its_status_has_expired(
        bool isFromFunction
    )
    {
        await using var flow = await ScheduleAsync(isFromFunction);

        await flow.Workflows.CancelAsync(FlowHost.Function, "1");
        await flow.AdvanceAsync(Delayed.Delay);

        Assert.Null(await flow.FindAsync("1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rescheduled_workflow_starts_at_the_new_time_with_the_new_input(
        bool isFromFunction
    )
    {
        await using var flow = await ScheduleAsync(isFromFunction);
        await flow.Workflows.TerminateAsync(FlowHost.Function, "1");
        await flow.Host.RunUntilIdleAsync();
        var later = Delayed with { Delay = TimeSpan.FromDays(21), RestartIfEnded = true };

        await flow.Workflows.StartAsync(FlowHost.Function, "new", later);
        await flow.AdvanceAsync(Delayed.Delay);
        Assert.Equal(WorkflowState.Running, (await flow.FindAsync("1")).State);
        await flow.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal("\"new\"", await flow.ResultAsync("1"));
    }

    [Fact]
    public async Task A_retry_terminates_the_previous_child_workflow_and_starts_a_new_child()
    {
        await using var flow = await FlowHost.StartAsync(
            (context, input) =>
                (
                    input == "child"
                        ? context.WaitForEvent<string>("go")
                        : context.Call<string>("flow", "child")
                )!
        );
        var id = await flow.BeginAsync();

        await flow.Workflows.RetryAsync(FlowHost.Function, id, step: 0);
        await flow.Host.RunUntilIdleAsync();

        var all = await flow.Workflows.ListAsync();
        Assert.Equal(
            [WorkflowState.Running, WorkflowState.Terminated, WorkflowState.Running],
            all.Workflows.OrderBy(one => one.Id, StringComparer.Ordinal).Select(one => one.State)
        );
    }

    private static async Task<FlowHost> ScheduleAsync(bool isFromFunction)
    {
        var flow = await FlowHost.StartAsync(
            (_, input) => Task.FromResult(input),
            waverless =>
                waverless.AddFunction(
                    "app/schedule",
                    (FunctionContext context) =>
                        context.StartWorkflowAsync(FlowHost.Function, "old", Delayed),
                    f => f.Rpc().Sends(FlowHost.Function)
                )
        );
        _ = isFromFunction
            ? await flow.Host.Invoke<string>("app/schedule")
            : await flow.Workflows.StartAsync(FlowHost.Function, "old", Delayed);
        await flow.Host.RunUntilIdleAsync();
        return flow;
    }
}
