using System.Diagnostics;
using Harness.Nodes;
using Scorecard.Children;

namespace Scorecard.Rows;

/// <summary>Time from the start of a process until it prints that it is ready.</summary>
internal sealed class ReadyRow : IRow
{
    private const int Rounds = 15;

    public string Name => "ready";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        var rounds = await Comparison.ColdAsync(
            Rounds,
            () => StartAsync(ChildStart.Node),
            () => StartAsync(ChildStart.Empty)
        );
        return
        [
            Line.From(
                "AddWaverless() to ready, added",
                "ms",
                rounds.Added(),
                Bar.AtMost(200),
                "the baseline is the empty host's start, a process each"
            ),
        ];
    }

    private static async Task<double> StartAsync(string kind)
    {
        using var data = new TemporaryFolder();
        var began = Stopwatch.GetTimestamp();
        using var child = Child.Start("start", kind, data.At("node"));
        var line = await child.ReadLineAsync();
        var elapsed = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        if (line != ChildStart.Ready)
        {
            throw new InvalidOperationException($"Unexpected output of a child process: '{line}'");
        }

        await child.StopAsync();
        return elapsed;
    }
}
