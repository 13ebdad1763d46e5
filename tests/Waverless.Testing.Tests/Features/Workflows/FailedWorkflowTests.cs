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
        await using var flow = await StartAsync(input);

        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            flow.Host.RunUntilIdleAsync()
        );

        Assert.Equal("one", Assert.Single(failure.Workflows).Id);
        Assert.StartsWith($"The workflow 'one' of app/flow {text}: ", failure.Message);
        Assert.Contains("no stock", failure.Message);
        await flow.Host.AdvanceAsync(TimeSpan.FromMinutes(5));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_child_whose_failure_is_handled_is_not_reported()
    {
        await using var flow = await StartAsync("parent");

        await flow.Host.RunUntilIdleAsync();

        Assert.Equal(WorkflowState.Succeeded, (await flow.FindAsync("one")).State);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_reset_discards_unreported_failures()
    {
        await using var flow = await StartAsync("fail");
        await flow.Workflows.WaitAsync(FlowHost.Function, "one");

        await flow.Host.ResetAsync();

        await flow.Host.RunUntilIdleAsync();
    }

    private static async Task<FlowHost> StartAsync(string input)
    {
        var flow = await FlowHost.StartAsync(RunAsync);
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
