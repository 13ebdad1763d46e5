using Microsoft.Extensions.DependencyInjection;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing;

public sealed class FailedWorkflowTests
{
    [Theory]
    [InlineData("fail", "has failed")]
    [InlineData("bug", "needs attention")]
    [ExpectsLog(LogId.WorkflowFailed, LogId.WorkflowStuck)]
    public async Task A_failure_is_reported_once(string input, string text)
    {
        await using var flow = await StartAsync("1.3", input);

        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            flow.Host.RunUntilIdleAsync()
        );

        Assert.Equal("one", Assert.Single(failure.Workflows).Id);
        Assert.StartsWith($"The workflow 'one' of app/flow {text}: ", failure.Message);
        Assert.Contains("no stock", failure.Message);
        await flow.Host.AdvanceAsync(TimeSpan.FromMinutes(5));
    }

    [Theory]
    [InlineData("1.2", "fail", WorkflowState.Failed)]
    [InlineData("1.3", "parent", WorkflowState.Succeeded)]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task Earlier_levels_and_handled_children_are_not_reported(
        string level,
        string input,
        WorkflowState state
    )
    {
        await using var flow = await StartAsync(level, input);

        await flow.Host.RunUntilIdleAsync();

        Assert.Equal(state, (await flow.FindAsync("one")).State);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_reset_discards_unreported_failures()
    {
        await using var flow = await StartAsync("1.3", "fail");
        await flow.Workflows.WaitAsync(FlowHost.Function, "one");

        await flow.Host.ResetAsync();

        await flow.Host.RunUntilIdleAsync();
    }

    private static async Task<FlowHost> StartAsync(string level, string input)
    {
        var flow = await FlowHost.StartAsync(RunAsync, w => w.UseDefaults(level));
        await flow.Workflows.StartAsync(
            FlowHost.Function,
            input,
            new WorkflowOptions { Id = "one" }
        );
        return flow;
    }

    private static async Task<string> RunAsync(WorkflowContext flow, string input)
    {
        if (input != "parent")
        {
            throw input == "bug"
                ? new FormatException("no stock")
                : new StepFailedException("no stock");
        }

        try
        {
            return $"{await flow.Call<string>(FlowHost.Function, "fail")}";
        }
        catch (StepFailedException)
        {
            return "handled";
        }
    }
}
