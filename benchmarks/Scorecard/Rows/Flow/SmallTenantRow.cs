using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Storage;

namespace Scorecard.Rows;

/// <summary>Time from the send of a small tenant's message to its start, while all slots are busy.</summary>
internal sealed class SmallTenantRow : IRow
{
    private const int Waiting = 1_000_000;
    private const int Samples = 300;
    private const int RunMs = 20;

    private TaskCompletionSource<long> _started = new();

    public string Name => "small-tenant";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless =>
                waverless.AddFunction(
                    Backlogs.Function,
                    WorkAsync,
                    f => f.OnMessage().Concurrency(8)
                ),
            StorageDurability.Process
        );
        await node
            .Services.GetRequiredService<IFlowControl>()
            .SetBacklogMaxAsync(FlowTarget.ForKey("large"), 2 * Waiting);
        await SampleAsync(node);
        var idle = await SampleAsync(node);

        var large = new MessageOptions { FairnessKey = "large" };
        await Backlogs.SendAsync(node, Waiting / 10, () => large);
        var before = GC.GetTotalMemory(forceFullCollection: true) / 1e6;
        await Backlogs.SendAsync(node, Waiting, () => large);
        var after = GC.GetTotalMemory(forceFullCollection: true) / 1e6;
        var busy = await SampleAsync(node);
        return
        [
            new(
                "small tenant beside 1,000,000, p99",
                "ms",
                busy,
                idle,
                busy / idle,
                Bar.AtMost(RunMs + (3 * idle)),
                $"idle node; the bar is one run of {RunMs} ms + 3x"
            ),
            new(
                "managed memory, 1,100,000 waiting",
                "MB",
                after,
                before,
                after / before,
                Bar.None,
                "100,000 waiting"
            ),
        ];
    }

    private Task WorkAsync(FunctionContext context)
    {
        if (context.Payload.Bytes.Length == 1)
        {
            _started.SetResult(Stopwatch.GetTimestamp());
        }

        return Task.Delay(RunMs);
    }

    private async Task<double> SampleAsync(BenchmarkNode node)
    {
        var (times, random) = (new double[Samples], new Random(1));
        var small = new MessageOptions { FairnessKey = "small" };
        for (var index = 0; index < Samples; index++)
        {
            // The pause is not tied to the timers that end the function's runs.
            await Task.Run(() => Thread.Sleep(RunMs + random.Next(RunMs)));
            _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
            var sent = Stopwatch.GetTimestamp();
            await node.Store(Backlogs.App)
                .CommitAsync(new KvBatch().Enqueue(Backlogs.Function, "s"u8, small));
            times[index] = Stopwatch
                .GetElapsedTime(sent, await _started.Task.WaitAsync(TimeSpan.FromMinutes(1)))
                .TotalMilliseconds;
        }

        return times.Order().ElementAt((Samples * 99 / 100) - 1);
    }
}
