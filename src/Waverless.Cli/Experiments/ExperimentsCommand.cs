using System.CommandLine;
using Waverless.Cli.Bench;
using Waverless.Cli.Commands;
using Waverless.Cli.Dev.Logs;
using Waverless.Cli.Experiments.Clusters;
using Waverless.Cli.Terminals;
using Waverless.Experiments;
using Waverless.Experiments.Load;
using Waverless.Experiments.Results;

namespace Waverless.Cli.Experiments;

/// <summary>
/// <c>waverless experiments</c>: measures the latency, throughput, cost and cost-performance of the
/// standard workloads.
/// </summary>
internal static class ExperimentsCommand
{
    private static readonly LoadSettings Full = new()
    {
        WarmUp = TimeSpan.FromSeconds(3),
        Duration = TimeSpan.FromSeconds(15),
    };

    private static readonly LoadSettings Short = new()
    {
        WarmUp = TimeSpan.FromSeconds(1),
        Duration = TimeSpan.FromSeconds(2),
    };

    // Runs in the cluster experiment are shorter, because there are twelve of them and the cluster is
    // warmed up before the first run.
    private static readonly LoadSettings FullInCluster = new()
    {
        WarmUp = TimeSpan.FromSeconds(0.5),
        Duration = TimeSpan.FromSeconds(7),
    };

    private static readonly LoadSettings ShortInCluster = new()
    {
        WarmUp = TimeSpan.FromSeconds(0.2),
        Duration = TimeSpan.FromSeconds(1),
    };

    private static readonly Option<bool> Quick = new("--quick")
    {
        Description = "Takes a fifth of the time, but is less accurate",
    };

    private static readonly Option<ExperimentPart[]> Only = new("--only")
    {
        Description = "Runs only this part of the experiments. May be repeated",
    };

    private static readonly Option<FunctionKind[]> Kinds = new("--runtime")
    {
        Description =
            "Measures only this runtime. May be repeated. Makes --only default to 'runtimes'",
    };

    private static readonly Option<string?> Out = new("--out")
    {
        Description = "Writes FILE.json for the dashboard's Compare page, and FILE.html with plots",
        HelpName = "FILE.json",
    };

    public static Command Create()
    {
        var command = new ToolCommand(
            "experiments",
            "Compares runtimes and cluster schedulers on this machine, simulating a slow cluster network",
            "waverless experiments --quick",
            "waverless experiments --out experiments.json",
            "waverless experiments --only cluster --bandwidth 50mbit --delay 20ms"
        )
        {
            Quick,
            Only,
            Kinds,
        };
        foreach (var option in ClusterOptions.All.Append(Out))
        {
            command.Add(option);
        }

        return command.WithAction(RunAsync);
    }

    private static async Task<ExitCode> RunAsync(CommandRun run, CancellationToken ct)
    {
        try
        {
            return await MeasureAsync(run, ct);
        }
        catch (WrongResponseException e)
        {
            throw new ToolException(ExitCode.Failed, "wrong_answer", e.Message);
        }
    }

    private static async Task<ExitCode> MeasureAsync(CommandRun run, CancellationToken ct)
    {
        var (time, load) = (run.Terminal.Time, run.Get(Quick) ? Short : Full);
        var cluster = new ClusterOptions(run);
        var parts = PartsOf(run, cluster);
        if (run.Get(Out) is { } planned)
        {
            await ResultFiles.CheckAsync(run.Terminal.PathOf(planned), append: false, ct);
        }

        // Set up the slow network for the cluster experiment before any experiment runs. If the setup
        // failed later, the results of the earlier experiments would be lost.
        await using var network = parts.Contains(ExperimentPart.Cluster)
            ? await cluster.CreateNetworkAsync(run, ct)
            : null;

        // Standard output is reserved for the results, which a program may read as JSON.
        var errors = run.Terminal with
        {
            Out = run.Terminal.Error,
            IsInteractive = false,
        };
        await using var log = new LiveLog(new CommandOutput(errors, isJson: false), time);
        var notes = new NotesExperiments(run.Terminal, log);
        List<BenchRun> runs = [];
        if (parts.Contains(ExperimentPart.Runtimes))
        {
            runs.AddRange(await CompareRuntimesAsync(run, load, log, ct));
        }

        if (parts.Contains(ExperimentPart.Notes))
        {
            runs.AddRange(await notes.RunSingleAsync(load, ct));
        }

        if (network is not null)
        {
            var each = run.Get(Quick) ? ShortInCluster : FullInCluster;
            runs.AddRange(await notes.RunClusterAsync(network, cluster.Schedulers, each, ct));
        }

        var file = new BenchFile
        {
            Title = "Waverless experiments",
            Command = CommandOf(run) + cluster.Arguments,
            Time = time.GetUtcNow(),
            Machine = MachineFacts.Read(),
            Runs = runs,
        };
        if (run.Get(Out) is { } path)
        {
            await ResultFiles.WriteAsync(run.Terminal.PathOf(path), file, append: false, ct);
        }

        ResultTable.Print(run.Output, file);
        return runs.Any(one => one.Errors > 0) ? ExitCode.Failed : ExitCode.Ok;
    }

    /// <exception cref="ToolException">
    /// An option applies only to an experiment that is not selected.
    /// </exception>
    private static ExperimentPart[] PartsOf(CommandRun run, ClusterOptions cluster)
    {
        var hasRuntime = run.Get(Kinds) is { Length: > 0 };
        var parts =
            run.Get(Only) is { Length: > 0 } chosen ? chosen
            : hasRuntime ? [ExperimentPart.Runtimes]
            : Enum.GetValues<ExperimentPart>();
        if (hasRuntime && !parts.Contains(ExperimentPart.Runtimes))
        {
            throw ToolException.Usage("--runtime needs the runtimes part. Add '--only runtimes'.");
        }

        return cluster.Arguments.Length == 0 || parts.Contains(ExperimentPart.Cluster)
            ? parts
            : throw ToolException.Usage(
                $"'{cluster.Arguments.TrimStart()}' applies only to the cluster. Add '--only cluster'."
            );
    }

    private static async Task<List<BenchRun>> CompareRuntimesAsync(
        CommandRun run,
        LoadSettings load,
        ILogSink log,
        CancellationToken ct
    )
    {
        var kinds = run.Get(Kinds) is { Length: > 0 } chosen
            ? chosen
            : Enum.GetValues<FunctionKind>();
        List<BenchRun> runs = [];
        foreach (var kind in kinds)
        {
            if (kind == FunctionKind.Process && OperatingSystem.IsWindows())
            {
                run.Output.Note("Skipping the process runtime, which requires a Unix system.");
                continue;
            }

            await using var node = await ExperimentNode.StartAsync(
                kind,
                log,
                run.Terminal.Time,
                ct
            );
            foreach (var experiment in ExperimentPlan.Of(kind))
            {
                var name = $"{experiment.Workload}, {kind}, {experiment.Load}";
                using var progress = new ProgressLine(
                    run.Terminal,
                    name,
                    load.WarmUp + load.Duration
                );
                runs.Add(await node.RunAsync(experiment, load, ct));
            }
        }

        return runs;
    }

    private static string CommandOf(CommandRun run) =>
        "waverless experiments"
        + (run.Get(Quick) ? " --quick" : "")
        + string.Concat((run.Get(Only) ?? []).Select(part => $" --only {part}".ToLowerInvariant()))
        + string.Concat((run.Get(Kinds) ?? []).Select(kind => $" --runtime {kind}"));
}

/// <summary>Groups of experiments that can be run separately.</summary>
internal enum ExperimentPart
{
    /// <summary>Experiments that run the same workloads in each runtime.</summary>
    Runtimes,

    /// <summary>Experiments that run a sample app for notes on one node.</summary>
    Notes,

    /// <summary>
    /// Experiments that run a sample app for notes on three nodes, once with each scheduler.
    /// </summary>
    Cluster,
}
