using System.Diagnostics;
using Harness.Nodes;
using Harness.Storage;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Storage;
using Waverless.Workflows;

namespace Scorecard.Rows;

/// <summary>
/// Time from the start of a workflow of 10 steps until its caller has the result. The baseline is a chain of
/// 10 functions that start each other with messages, or with <c>Disk</c> 10 synced writes.
/// </summary>
internal sealed class WorkflowStepsRow(StorageDurability durability) : IRow
{
    private const int Steps = 10;
    private const int Rounds = 21;
    private const int RoundRuns = 30;

    private TaskCompletionSource _chainEnded = new();

    public string Name => IsSynced ? "workflow-steps-disk" : "workflow-steps";

    private bool IsSynced => durability == StorageDurability.Disk;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(data.At("node"), Add, durability);
        using var bare = new BareRocks(data.At("bare"), IsSynced);
        var records = new CommitRecords("100"u8.ToArray(), "step");
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var store = node.Store("flow");
        var errors = 0L;
        async Task Workflow()
        {
            var id = await workflows.StartAsync("flow/steps", "0"u8.ToArray());
            var ended = await workflows.WaitAsync("flow/steps", id);
            errors += ended?.Result?.Text == $"{Steps}" ? 0 : 1;
        }

        async Task Hops()
        {
            _chainEnded = new TaskCompletionSource(
                TaskCreationOptions.RunContinuationsAsynchronously
            );
            await store.EnqueueAsync("flow/hop", new byte[] { 1 });
            await _chainEnded.Task;
        }

        Task Writes()
        {
            for (var step = 0; step < Steps; step++)
            {
                records.AddPutAndEvent(bare.Batch, "step"u8);
                bare.Batch.Commit();
            }

            return Task.CompletedTask;
        }

        Task<double> Measured() => MedianAsync(Workflow);
        Task<double> Baseline() => MedianAsync(IsSynced ? Writes : Hops);
        await WarmUp.RunAsync(Measured, Baseline);
        return
        [
            Line.From(
                $"workflow of {Steps} steps, {durability}",
                "us",
                await Comparison.RunAsync(Rounds, Measured, Baseline),
                Bar.RatioAtMost(1.5),
                IsSynced
                    ? $"{Steps} synced RocksDB batches of put + event record"
                    : $"{Steps} .NET functions that each write a key and send the next message",
                errors
            ),
        ];
    }

    private static async Task<double> MedianAsync(Func<Task> run)
    {
        var times = new double[RoundRuns];
        for (var index = 0; index < times.Length; index++)
        {
            var began = Stopwatch.GetTimestamp();
            await run();
            times[index] = Stopwatch.GetElapsedTime(began).TotalMicroseconds;
        }

        return Comparison.Median(times);
    }

    private static async Task<int> CountAsync(WorkflowContext flow, int count)
    {
        for (var step = 0; step < Steps; step++)
        {
            count = await flow.Step("add", () => Task.FromResult(count + 1));
        }

        return count;
    }

    private void Add(IWaverlessBuilder waverless) =>
        waverless
            .AddWorkflow<int, int>("flow/steps", CountAsync)
            .AddFunction(
                "flow/hop",
                HopAsync,
                f => f.OnMessage().Writes("count").Sends("flow/hop")
            );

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
