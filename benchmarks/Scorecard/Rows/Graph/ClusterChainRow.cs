using System.Diagnostics;
using Harness.Nodes;

namespace Scorecard.Rows.Graph;

/// <summary>A chain of short functions on a cluster, whose idle worker must not slow it down.</summary>
internal sealed class ClusterChainRow : IRow
{
    private const int Chains = 50;

    public string Name => "longchain-cluster";

    public string? Missing =>
        OperatingSystem.IsLinux() && Environment.ProcessorCount >= 2
            ? null
            : "Linux and two processors";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        var folder = BenchmarkNode.AppFolder("longchain");
        var manifest = await File.ReadAllTextAsync(Path.Combine(folder, "app.yaml"));
        var module = await File.ReadAllBytesAsync(Path.Combine(folder, "app.wasm"));

        // The same name gives the app the same owner in both clusters.
        using var spreading = await SampleCluster.StartAsync(workers: 2);
        using var local = await SampleCluster.StartAsync(workers: 2);
        await spreading.DeployAsync("longchain", manifest, module);
        await local.DeployAsync("longchain", "scheduler: locality\n" + manifest, module);

        var rates = await Comparison.RunAsync(
            rounds: 15,
            () => RateAsync(spreading),
            () => RateAsync(local)
        );
        return
        [
            Line.From(
                "longchain, master and two workers",
                "chains/s",
                rates,
                Bar.RatioAtLeast(0.95),
                "the scheduler locality, with which no event leaves its owner"
            ),
        ];
    }

    private static async Task<double> RateAsync(SampleCluster cluster)
    {
        var began = Stopwatch.GetTimestamp();
        for (var chain = 0; chain < Chains; chain++)
        {
            await cluster.GetAsync("/longchain/chain_begin?wait=cascade");
        }

        return Chains / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
