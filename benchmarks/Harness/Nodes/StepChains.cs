using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Harness.Nodes;

/// <summary>Counts to 10 in a workflow, and in functions that start each other with messages.</summary>
public sealed class StepChains
{
    public const string App = "flow";
    public const int Steps = 10;

    private TaskCompletionSource _chainEnded = new();

    /// <summary>Returns whether the result of the workflow was correct.</summary>
    public static async Task<bool> RunWorkflowAsync(IWorkflows workflows)
    {
        var id = await workflows.StartAsync("flow/steps", "0"u8.ToArray());
        var ended = await workflows.WaitAsync("flow/steps", id);
        return ended?.Result?.Text == $"{Steps}";
    }

    /// <summary>Completes when the last function has received the final count.</summary>
    public async Task RunMessagesAsync(IKvStore store)
    {
        _chainEnded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await store.EnqueueAsync("flow/hop", new byte[] { 1 });
        await _chainEnded.Task;
    }

    public void Add(IWaverlessBuilder waverless) =>
        waverless
            .AddWorkflow<int, int>("flow/steps", CountAsync)
            .AddFunction(
                "flow/hop",
                HopAsync,
                f => f.OnMessage().Writes("count").Sends("flow/hop")
            );

    private static async Task<int> CountAsync(WorkflowContext flow, int count)
    {
        for (var step = 0; step < Steps; step++)
        {
            count = await flow.Step("add", () => Task.FromResult(count + 1));
        }

        return count;
    }

    private async ValueTask<InvocationResult> HopAsync(FunctionContext context)
    {
        var count = context.Payload.Bytes.FirstSpan[0];
        await context.SetAsync("count", [count]);
        if (count < Steps)
        {
            await context.EnqueueAsync("flow/hop", new[] { (byte)(count + 1) });
        }
        else
        {
            _chainEnded.SetResult();
        }

        return InvocationResult.Completed();
    }
}
