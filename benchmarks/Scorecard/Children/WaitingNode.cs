using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Workflows;

namespace Scorecard.Children;

/// <summary>A node on which 100,000 workflows or timers wait for a week.</summary>
internal static class WaitingNode
{
    public const string Workflows = "workflows";
    public const string Timers = "timers";
    public const string Function = $"{KvNode.App}/wait";
    public const int Count = 100_000;

    private static readonly TimeSpan Week = TimeSpan.FromDays(7);

    /// <summary>Creates the workflows or timers, and prints the resident memory in bytes.</summary>
    public static async Task<int> RunAsync(string kind, string folder)
    {
        await using var node = await StartAsync(folder, () => { });
        await (kind == Workflows ? StartWorkflowsAsync(node) : SetTimersAsync(node));
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
        Console.WriteLine(Environment.WorkingSet);
        return 0;
    }

    /// <summary>Starts a node without workflows and timers.</summary>
    /// <param name="folder">Data folder.</param>
    /// <param name="land">
    /// Called when a workflow has received its event, or a key triggers a function.
    /// </param>
    public static Task<BenchmarkNode> StartAsync(string folder, Action land)
    {
        Func<FunctionContext, ValueTask<InvocationResult>> triggered = _ =>
        {
            land();
            return new(InvocationResult.Completed());
        };
        Func<WorkflowContext, int, Task> wait = async (flow, _) =>
        {
            while (await flow.WaitForEvent("go", Week) is not null)
            {
                land();
            }
        };
        return BenchmarkNode.StartAsync(
            folder,
            waverless =>
                waverless
                    .AddFunction(
                        $"{KvNode.App}/land",
                        triggered,
                        f => f.OnSet(KvNode.Trigger).Rpc()
                    )
                    .AddWorkflow(Function, wait)
        );
    }

    /// <summary>
    /// Starts the workflows, whose ids are their numbers, and returns when all of them wait.
    /// </summary>
    public static async Task StartWorkflowsAsync(BenchmarkNode node)
    {
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var backlog = node.Services.GetRequiredService<Node>().Backlog;
        for (var index = 0; index < Count; index++)
        {
            await workflows.StartAsync(Function, options: new WorkflowOptions { Id = $"{index}" });
            while (index % 1_000 == 999 && backlog.Of(KvNode.App) > 0)
            {
                await Task.Delay(1);
            }
        }
    }

    private static async Task SetTimersAsync(BenchmarkNode node)
    {
        var store = node.Store(KvNode.App);
        var batch = new KvBatch();
        for (var index = 0; index < Count; index++)
        {
            var when = FunctionTimer.Once(DateTimeOffset.UtcNow + Week);
            batch.Clear();
            batch.SetTimer(new NamedTimer($"t{index}", "land", when));
            if (await store.CommitAsync(batch) is { IsCommitted: false } rejected)
            {
                throw new UnreachableException($"A timer was rejected: {rejected.Reason}");
            }
        }
    }
}
