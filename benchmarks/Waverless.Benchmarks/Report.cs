using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Exporters;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Loggers;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using Perfolizer.Horology;

namespace Waverless.Benchmarks;

/// <summary>Runs the benchmarks of the main features, and writes their tables to one Markdown file.</summary>
internal static class Report
{
    private static readonly (Type Benchmarks, string Title, string Text)[] Sections =
    [
        (
            typeof(InvocationBenchmarks),
            "Invocation",
            "A call of a function. Baselines: a new instance of the same module with the C API of Wasmtime, "
                + "and the same delegate called directly, from UTF-8 to UTF-8."
        ),
        (typeof(KvGetBenchmarks), "Keys: read", "A value of 100 bytes. Baseline: RocksDB."),
        (
            typeof(KvPutBenchmarks),
            "Keys: write",
            "A value of 100 bytes. Baseline: a RocksDB batch with the records that the node writes."
        ),
        (
            typeof(TriggerBenchmarks),
            "Hops",
            "From a write to the start of the triggered function. "
                + "Baseline: RocksDB stores the value and the event, and runs nothing."
        ),
        (
            typeof(EntityBenchmarks),
            "Entities",
            "Changing the indexed property of an entity, and reading a page of 20 by that index. "
                + "Baseline: the same JSON in plain keys of the node, without an index."
        ),
        (
            typeof(WorkflowBenchmarks),
            "Workflows",
            "From the start of 10 steps to their result. "
                + "Baseline: 10 functions that each write a key and send the next message."
        ),
        (
            typeof(SchedulingBenchmarks),
            "Scheduling",
            "The time to choose one of 64 nodes, not the quality of the choice. Baseline: a random node."
        ),
        (
            typeof(TransportBenchmarks),
            "Transport",
            "An empty request and its response over loopback. Baseline: an echo on a plain channel with "
                + "the same mutual TLS. QUIC is measured only if libmsquic is installed."
        ),
    ];

    /// <summary>Returns the exit code. If a benchmark fails, the file is not changed.</summary>
    /// <param name="file">Path of the report.</param>
    /// <param name="isDry">Whether to run each benchmark once, only to check its result.</param>
    public static async Task<int> WriteAsync(string file, bool isDry)
    {
        var job = isDry
            ? Job.Dry
            : Job
                .Default.WithIterationTime(TimeInterval.FromMilliseconds(200))
                .WithWarmupCount(10)
                .WithIterationCount(15);
        var config = ManualConfig
            .Create(DefaultConfig.Instance)
            .AddJob(job.WithToolchain(InProcessEmitToolchain.Instance))
            .HideColumns("Gen0", "Gen1", "Gen2", "Alloc Ratio")
            .WithOption(ConfigOptions.DisableOptimizationsValidator, isDry);
        var machine = "";
        List<string> tables = [];
        foreach (var (benchmarks, title, text) in Sections)
        {
            var summary = BenchmarkRunner.Run(benchmarks, config);
            if (
                summary.Reports.IsEmpty
                || summary.Reports.Any(one => !one.Success || one.ResultStatistics is null)
            )
            {
                await Console.Error.WriteLineAsync(
                    $"{benchmarks.Name} failed. {file} was not written."
                );
                return 1;
            }

            var markdown = new AccumulationLogger();
            MarkdownExporter.GitHub.ExportToLog(summary, markdown);
            var parts = markdown.GetLog().Split("```", StringSplitOptions.TrimEntries);
            machine = parts[1];
            tables.Add($"## {title}\n{text}\n\n{parts[2]}\n");
        }

        var arguments = string.Join(' ', Environment.GetCommandLineArgs()[1..]);
        await File.WriteAllTextAsync(
            file,
            $"""
            # BenchmarkDotNet

            `dotnet run -c Release --project benchmarks/Waverless.Benchmarks -- {arguments}`

            Nodes use the durability `Process`: neither they nor the baselines sync writes to the disk.

            ```
            {machine}
            ```

            {string.Join('\n', tables)}
            """
        );
        return 0;
    }
}
