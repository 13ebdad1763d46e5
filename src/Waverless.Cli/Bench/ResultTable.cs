using System.Text.Json;
using Waverless.Cli.Terminals;
using Waverless.Experiments.Reports;
using Waverless.Experiments.Results;

namespace Waverless.Cli.Bench;

/// <summary>Prints results as JSON, or as a table with one row per run.</summary>
internal static class ResultTable
{
    public static void Print(CommandOutput output, BenchFile file) =>
        output.PrintResponse(
            JsonSerializer.SerializeToElement(file, BenchJson.Default.BenchFile),
            () => Draw(file.Runs)
        );

    private static TextTable Draw(IReadOnlyList<BenchRun> runs)
    {
        var hasNetwork = runs.Any(run => run.NetworkBytesPerCall is not null);
        string[] columns =
        [
            "Run",
            ">Requested/s",
            ">Completed/s",
            ">Errors",
            ">Mean ms",
            ">P50",
            ">P99",
            ">P99.9",
            ">Max",
            ">Cost/1000",
            ">Cost-perf.",
        ];
        var table = new TextTable(hasNetwork ? [.. columns, ">Network B/call"] : columns);
        foreach (var run in runs)
        {
            Phrase[] cells =
            [
                new Phrase(run.Name, Tone.Strong),
                Figure.Of(run.RatePerSecond),
                Figure.Of(run.AchievedPerSecond),
                new Phrase(ErrorsOf(run), run.Errors > 0 ? Tone.Bad : Tone.Plain),
                Figure.Of(run.Latency?.MeanMs),
                Figure.Of(run.Latency?.P50Ms),
                Figure.Of(run.Latency?.P99Ms),
                Figure.Of(run.Latency?.P999Ms),
                Figure.Of(run.Latency?.MaxMs),
                Figure.Of(run.Cost?.PerThousand),
                Figure.Of(run.CostPerformance),
            ];
            table.Add(hasNetwork ? [.. cells, Figure.Of(run.NetworkBytesPerCall)] : cells);
        }

        return table;
    }

    private static string ErrorsOf(BenchRun run) =>
        run.Failures is null
            ? "0"
            : string.Join(' ', run.Failures.Select(failure => $"{failure.Key}:{failure.Value}"));
}
