using System.Globalization;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Scorecard.Children;
using Waverless.Workflows;

namespace Scorecard.Rows;

/// <summary>
/// 100,000 workflows that wait for an event with a timeout: the memory of their process, and the time from
/// the call that sends an event until the code of its workflow continues.
/// </summary>
internal sealed class WaitingWorkflowsRow : IRow
{
    private const int Rounds = 31;
    private const int RoundWakes = 300;

    // Shares no factor with the number of workflows, so that all are woken in turn, in a scattered order.
    private const int Stride = 7_919;

    public string Name => "workflow-waiting";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        var workflows = await MemoryAsync(WaitingNode.Workflows);
        var timers = await MemoryAsync(WaitingNode.Timers);
        return
        [
            new Line(
                "100,000 waiting workflows, memory",
                "MiB",
                workflows,
                timers,
                workflows / timers,
                Bar.RatioAtMost(1.2),
                "a process that has set 100,000 timers; resident memory of both"
            ),
            await WakeAsync(),
        ];
    }

    private static async Task<double> MemoryAsync(string kind)
    {
        using var data = new TemporaryFolder();
        using var child = Child.Start("waiting", kind, data.At("node"));
        var bytes = await child.ReadLineAsync();
        await child.StopAsync();
        return long.Parse(bytes!, CultureInfo.InvariantCulture) / (1024.0 * 1024);
    }

    private static async Task<Line> WakeAsync()
    {
        var probe = new HopProbe();
        using var data = new TemporaryFolder();
        await using var node = await WaitingNode.StartAsync(data.At("node"), probe.Land);
        await WaitingNode.StartWorkflowsAsync(node);
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var store = node.Store(KvNode.App);
        var (woken, errors) = (0L, 0L);
        void Raise()
        {
            var id = $"{woken++ * Stride % WaitingNode.Count}";
            var raising = workflows.RaiseEventAsync(WaitingNode.Function, id, "go");
            errors += raising.AsTask().GetAwaiter().GetResult() ? 0 : 1;
        }

        Task<double> Wakes() => HopProbe.MedianAsync(RoundWakes, _ => probe.UntilLanded(Raise));
        Task<double> Hops() => HopProbe.MedianAsync(RoundWakes, index => probe.Hop(store, index));
        return Line.From(
            "100,000 waiting workflows, wake one",
            "us",
            await Comparison.RunAsync(Rounds, Wakes, Hops),
            Bar.RatioAtMost(3),
            "KV set to triggered function, on the same node",
            errors + probe.Errors
        );
    }
}
