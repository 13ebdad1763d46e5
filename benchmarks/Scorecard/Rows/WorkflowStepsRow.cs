using System.Diagnostics;
using Harness.Nodes;
using Harness.Storage;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Storage;
using Waverless.Workflows;

namespace Scorecard.Rows;

/// <summary>
/// Time from the start of a workflow of 10 steps until its caller has the result. The baseline is a chain of
/// 10 functions that start each other with messages, or with <c>Disk</c> 10 synced writes.
/// </summary>
internal sealed class WorkflowStepsRow(StorageDurability durability) : IRow
{
    private const int Steps = StepChains.Steps;
    private const int Rounds = 21;
    private const int RoundRuns = 30;

    private readonly StepChains _chains = new();

    public string Name => IsSynced ? "workflow-steps-disk" : "workflow-steps";

    private bool IsSynced => durability == StorageDurability.Disk;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            _chains.Add,
            durability
        );
        using var bare = new BareRocks(data.At("bare"), IsSynced);
        var records = new CommitRecords("100"u8.ToArray(), "step");
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var store = node.Store(StepChains.App);
        var errors = 0L;
        async Task Workflow() => errors += await StepChains.RunWorkflowAsync(workflows) ? 0 : 1;
        Task Hops() => _chains.RunMessagesAsync(store);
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
}
