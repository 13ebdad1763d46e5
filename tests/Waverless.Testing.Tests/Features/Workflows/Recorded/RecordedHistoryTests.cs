using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

public sealed class RecordedHistoryTests
{
    [Theory]
    [InlineData("1.0.0", "")]
    [InlineData("1.1.0", "")]
    [InlineData("1.0.0", "2")]
    [InlineData("1.1.0", "2")]
    public async Task The_history_of_a_release_replays_to_its_result_also_after_a_rename(
        string version,
        string suffix
    )
    {
        var lines = await File.ReadAllLinesAsync(
            Path.Combine(
                AppContext.BaseDirectory,
                "Features",
                "Workflows",
                "Recorded",
                $"branches-{version}.txt"
            )
        );
        await using var host = await BranchingWorkflow.StartAsync(suffix);
        await host.AdvanceAsync(TimeSpan.FromHours(1));
        await CancelledWorkflows.ImportAsync(host, lines[1..]);
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        Assert.False(
            await workflows.TryStartAsync($"app/flow{suffix}", default, new() { Id = "1" })
        );
        var waiting = workflows.WaitAsync($"app/flow{suffix}", "1").AsTask();
        Assert.Equal(lines[0], await BranchingWorkflow.FinishAsync(host, suffix));

        Assert.Equal(WorkflowState.Succeeded, (await waiting)!.State);
        var page = await workflows.ListAsync(new() { App = "app", Function = $"flow{suffix}" });
        Assert.Equal("1", Assert.Single(page.Workflows).Id);
    }
}
