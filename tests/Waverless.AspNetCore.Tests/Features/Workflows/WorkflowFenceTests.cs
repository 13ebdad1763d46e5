using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Functions;

public sealed class WorkflowFenceTests
{
    [Fact]
    [ExpectsLog(
        LogId.EarlierRunRule,
        LogId.WorkflowFailed,
        LogId.WorkflowStuck,
        LogId.FormatRefused
    )]
    public async Task A_node_of_release_1_2_prevents_scoped_runs_and_starting_events()
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddWorkflow("shop/divide", (WorkflowContext flow, int by) => Task.FromResult(1 / by))
        );
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var gate = node.Services.GetRequiredService<ContextRule>().Formats;
        gate.FindOldest = () => new(FormatLevel.Tagged, "Update node 2.");

        var refused = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await workflows.StartOrRaiseAsync("shop/divide", "1", 0, "go", 0)
        );
        var id = await workflows.StartAsync("shop/divide", 0);

        Assert.Null(gate.Oldest);
        Assert.Contains("StartOrRaiseAsync yet. Update node 2.", refused.Message);
        Assert.Equal(WorkflowState.Failed, (await workflows.WaitAsync("shop/divide", id))?.State);

        gate.FindOldest = null;
        await workflows.StartOrRaiseAsync("shop/divide", "1", 0, "go", 0);
        await Eventually.HoldsAsync(async () =>
            await workflows.FindAsync("shop/divide", "1") is { State: WorkflowState.NeedsAttention }
        );
    }
}
