using System.Diagnostics;
using Harness.Nodes;
using MapReduceSample;

namespace Scorecard.Rows.Graph;

/// <summary>The inverted index of the sample MapReduce, with default settings.</summary>
/// <param name="app">The sample's app.</param>
/// <param name="language">Language of the app.</param>
internal sealed class MapReduceRow(string app, string language) : IRow
{
    private const int InputBytes = 200 << 20;
    private const int Rounds = 3;
    private const double MiB = 1 << 20;

    public string Name =>
        $"map-reduce-{language.Replace("#", "sharp", StringComparison.Ordinal).ToLowerInvariant()}";

    public bool IsLong => true;

    public string? Missing =>
        OperatingSystem.IsLinux() && Environment.ProcessorCount >= 2
            ? null
            : "Linux and two processors";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var folder = new TemporaryFolder();
        var corpus = new Corpus(folder.At("input"), InputBytes);
        using var two = await SampleCluster.StartAsync(workers: 2);

        var sentBefore = await two.SentBytesAsync();
        var run = await two.IndexAsync(app, corpus.Path);
        var sent = await two.SentBytesAsync() - sentBefore;
        var memory = two.PeakWorkerMemory();

        // The shuffle is larger than the index, because it has each word once for each part.
        var moved = (double)run.InputBytes;
        var errors = (long)corpus.WordCount;
        foreach (var key in run.Outputs)
        {
            var share = await two.GetAsync($"/_waverless/api/v1/kv/{app}/value?key={key}");
            moved += share.Length;
            errors -= share
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Count(corpus.Contains);
        }

        var (rates, processorRates) = await CompareAsync(corpus.Path);
        var largeMemory = await MeasureLargeAsync(corpus.Path, folder.At("large"));
        return
        [
            Line.From(
                $"inverted index in {language}, 200 MB, two workers",
                "MB/s",
                rates,
                Bar.RatioAtLeast(1.6),
                "one worker. Each has one processor. The master and the client use any",
                errors
            ),
            Line.From(
                "the same, per processor second of the busiest worker",
                "MB/s",
                processorRates,
                Bar.None,
                "one worker. This is the limit if the master has a processor of its own"
            ),
            new(
                "the same, bytes between nodes",
                "MB",
                sent / MiB,
                moved / MiB,
                sent / moved,
                Bar.RatioAtMost(1.1),
                "input and index, which is smaller than the shuffle"
            ),
            new(
                "the same, peak memory of a worker with 2 GB",
                "MiB",
                largeMemory,
                memory,
                largeMemory / memory,
                Bar.RatioAtMost(1.3),
                "200 MB, each in a new cluster"
            ),
        ];
    }

    /// <summary>Returns the rates by elapsed time and by processor time, in new clusters.</summary>
    private async Task<(Comparison, Comparison)> CompareAsync(string file)
    {
        var two = new List<Rates>();
        var one = new List<Rates>();
        for (var round = 0; round < Rounds; round++)
        {
            two.Add(await RateAsync(workers: 2, file));
            one.Add(await RateAsync(workers: 1, file));
        }

        return (Compare(rates => rates.Elapsed), Compare(rates => rates.Processor));

        Comparison Compare(Func<Rates, double> rate) =>
            Comparison.Of([.. two.Select(rate)], [.. one.Select(rate)]);
    }

    private async Task<Rates> RateAsync(int workers, string file)
    {
        using var cluster = await SampleCluster.StartAsync(workers);
        var usedBefore = cluster.WorkerSeconds();
        var began = Stopwatch.GetTimestamp();
        var run = await cluster.IndexAsync(app, file);
        var elapsed = Stopwatch.GetElapsedTime(began).TotalSeconds;
        var used = cluster.WorkerSeconds().Zip(usedBefore, (now, before) => now - before).Max();
        return new(run.InputBytes / MiB / elapsed, run.InputBytes / MiB / used);
    }

    private async Task<double> MeasureLargeAsync(string file, string large)
    {
        await using (var copies = File.Create(large))
        {
            for (var copy = 0; copy < 10; copy++)
            {
                await using var original = File.OpenRead(file);
                await original.CopyToAsync(copies);
            }
        }

        using var cluster = await SampleCluster.StartAsync(workers: 2);
        await cluster.IndexAsync(app, large);
        return cluster.PeakWorkerMemory();
    }

    private sealed record Rates(double Elapsed, double Processor);
}
