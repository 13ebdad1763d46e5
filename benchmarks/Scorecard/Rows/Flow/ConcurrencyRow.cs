using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Storage;

namespace Scorecard.Rows;

/// <summary>Time for 5,000 messages that each wait for 1 s, at a concurrency of 1,000.</summary>
internal sealed class ConcurrencyRow : IRow
{
    public string Name => "event-concurrency";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless =>
                waverless.AddFunction(
                    Backlogs.Function,
                    () => Task.Delay(1_000),
                    f => f.OnMessage().Concurrency(1_000)
                ),
            StorageDurability.Disk
        );
        var began = Stopwatch.GetTimestamp();
        await Backlogs.SendAsync(node, 5_000, () => MessageOptions.Default);
        await Backlogs.DrainAsync(node);
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        return
        [
            new(
                "5,000 messages of 1 s, concurrency 1,000",
                "s",
                seconds,
                5,
                seconds / 5,
                Bar.RatioAtMost(1.2),
                "five rounds of 1 s"
            ),
        ];
    }
}
