using System.CommandLine;
using System.Globalization;
using Waverless.Cli.Commands;
using Waverless.Experiments.Costs;
using Waverless.Experiments.Load;
using Waverless.Experiments.Profiles;
using Waverless.Experiments.Results;

namespace Waverless.Cli.Bench;

/// <summary><c>waverless bench</c>: measures the latency of a function under load.</summary>
internal static class BenchCommand
{
    private const double DefaultRate = 100;
    private static readonly TimeSpan DefaultDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MinDuration = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(1);
    private static readonly TimeSpan DefaultWarmUp = TimeSpan.FromSeconds(3);

    private static readonly Option<string?> Rate = new("--rate")
    {
        Description =
            $"Calls per second, sent without waiting for responses. Several rates, such as "
            + $"100,200,400, run one after the other. Default: {DefaultRate}",
        HelpName = "N,...",
    };

    private static readonly Option<int?> Callers = new("--callers")
    {
        Description =
            "Concurrent callers (1 to 10,000), each making one call at a time. Conflicts with --rate",
        HelpName = "N",
    };

    private static readonly Option<TimeSpan?> Duration = Durations.Option(
        "--for",
        "The duration of the measurement. Default: 10s"
    );

    private static readonly Option<TimeSpan?> WarmUp = Durations.Option(
        "--warm-up",
        "How long to send calls before the measurement starts. Default: 3s"
    );

    private static readonly Option<string?> Name = new("--name")
    {
        Description = "The name of the run. Default: the function's address",
        HelpName = "TEXT",
    };

    private static readonly Option<string[]> Labels = new("--label")
    {
        Description = "A label for comparing runs, such as scheduler=hash. May be repeated",
        HelpName = "KEY=VALUE",
    };

    private static readonly Option<string?> Out = new("--out")
    {
        Description = "Writes FILE.json for the dashboard's Compare page, and FILE.html with plots",
        HelpName = "FILE.json",
    };

    private static readonly Option<bool> Append = new("--append")
    {
        Description = "Adds the runs to an existing file",
    };

    private static readonly Option<int?> ProcessId = new("--pid")
    {
        Description = "Measures CPU and memory use of this local process and its children (Linux)",
        HelpName = "ID",
    };

    private static readonly Option<string?> Profile = new("--profile")
    {
        Description = "Simulates users who make the calls in this file and pause between calls",
        HelpName = "FILE",
    };

    public static Command Create() =>
        new ToolCommand(
            "bench",
            "Measures the latency of a function under load",
            "waverless bench shop/price --rate 500",
            "waverless bench shop/order --file order.json --rate 100,200,400 --out steps.json",
            "waverless bench shop/price --callers 32 --label scheduler=hash --out all.json --append",
            "waverless bench --profile users.json"
        )
        {
            CallArguments.Target,
            CallArguments.Payload,
            InputOption.File,
            CallArguments.Type,
            Rate,
            Callers,
            Duration,
            WarmUp,
            CallArguments.Method,
            CallArguments.Headers,
            Name,
            Labels,
            Out,
            Append,
            ProcessId,
            Profile,
        }.WithAction(RunAsync);

    private static async Task<ExitCode> RunAsync(CommandRun run, CancellationToken ct)
    {
        var path = run.Get(Out) is { } file ? run.Terminal.PathOf(file) : null;
        if (path is not null)
        {
            await ResultFiles.CheckAsync(path, run.Get(Append), ct);
        }

        var results = run.Get(Profile) is { } profile
            ? await RunProfileAsync(run, profile, ct)
            : await RunCallAsync(run, ct);
        if (path is not null)
        {
            await ResultFiles.WriteAsync(path, results, run.Get(Append), ct);
        }

        ResultTable.Print(run.Output, results);
        return results.Runs.Any(one => one.Latency is null) ? ExitCode.Failed : ExitCode.Ok;
    }

    private static async Task<BenchFile> RunCallAsync(CommandRun run, CancellationToken ct)
    {
        var target =
            run.GetOptional(CallArguments.Target)
            ?? throw ToolException.Usage("No target was given. Specify app/function or --profile.");
        var title = run.Get(Name) ?? target;
        var loads = ReadLoads(run);
        var labels = ReadLabels(run.Get(Labels) ?? []);
        labels.TryAdd("function", target);
        using var http = new HttpTarget(await CallArguments.ReadAsync(run, target, ct));
        var time = run.Terminal.Time;
        var usage = await FindUsageAsync(run, ct);
        await http.CheckAsync(ct);
        List<BenchRun> runs = [];
        foreach (var load in loads)
        {
            var name = loads.Count == 1 ? title : $"{title}, {load.PerSecond:0.##}/s";
            using var progress = new ProgressLine(run.Terminal, name, load.WarmUp + load.Duration);
            var outcome = await new LoadRun(http, usage, time).RunAsync(load, ct);
            runs.Add(RunSummary.Of(name, labels, outcome));
        }

        return FileOf(run, title, CommandOf(target, loads), runs);
    }

    /// <summary>Runs a load profile, with separate results for each call that it defines.</summary>
    private static async Task<BenchFile> RunProfileAsync(
        CommandRun run,
        string file,
        CancellationToken ct
    )
    {
        if (
            run.GetOptional(CallArguments.Target) is not null
            || run.Get(Rate) is not null
            || run.Get(Callers) is not null
            || run.Get(Duration) is not null
        )
        {
            throw ToolException.Usage(
                "--profile replaces the target, --rate, --callers and --for; omit them or omit --profile."
            );
        }

        var plan = await ProfileReader.ReadAsync(run, file, ct);
        var title = run.Get(Name) ?? Path.GetFileNameWithoutExtension(file);
        var labels = ReadLabels(run.Get(Labels) ?? []);
        var targets = plan.Calls.Select(call => new HttpTarget(call.Http)).ToList();
        try
        {
            foreach (var target in targets)
            {
                await target.CheckAsync(ct);
            }

            var time = run.Terminal.Time;
            using var progress = new ProgressLine(run.Terminal, title, plan.Duration);
            var started = time.GetUtcNow();
            var recorded = await new UserLoop(plan, targets, time).RunAsync(ct);
            var settings = new LoadSettings { Callers = plan.UsersMax, Duration = plan.Duration };
            var runs = plan.Calls.Zip(
                recorded,
                (call, results) =>
                    RunSummary.Of(
                        $"{title}: {call.Name}",
                        new Dictionary<string, string>(labels) { ["function"] = call.Name },
                        new LoadOutcome(settings, started, results, Usage: null)
                    )
            );
            return FileOf(run, title, $"waverless bench --profile {file}", [.. runs]);
        }
        finally
        {
            targets.ForEach(target => target.Dispose());
        }
    }

    private static BenchFile FileOf(
        CommandRun run,
        string title,
        string command,
        List<BenchRun> runs
    ) =>
        new()
        {
            Title = title,
            Command = command,
            Time = run.Terminal.Time.GetUtcNow(),
            Machine = MachineFacts.Read(),
            Runs = runs,
        };

    private static async Task<IUsageSource> FindUsageAsync(CommandRun run, CancellationToken ct)
    {
        if (run.Get(ProcessId) is not { } id)
        {
            return new NodeUsage(run.Node, run.Terminal.Time);
        }

        var process = new ProcessUsage(id);
        return await process.ReadAsync(ct) is null
            ? throw ToolException.Usage(
                $"--pid is {id}; expected the id of a running local process (Linux only)."
            )
            : process;
    }

    private static List<LoadSettings> ReadLoads(CommandRun run)
    {
        var (rates, callers) = (run.Get(Rate), run.Get(Callers));
        var load = new LoadSettings
        {
            Duration = ValidateDuration("--for", run.Get(Duration) ?? DefaultDuration, MinDuration),
            WarmUp = ValidateDuration("--warm-up", run.Get(WarmUp) ?? DefaultWarmUp, TimeSpan.Zero),
        };
        if (callers is not { } count)
        {
            return
            [
                .. LoadSteps
                    .Parse(rates, DefaultRate)
                    .Select(rate => load with { PerSecond = rate }),
            ];
        }

        if (rates is not null)
        {
            throw ToolException.Usage(
                "--rate and --callers cannot be combined. Specify only one of them."
            );
        }

        return count is >= 1 and <= OpenLoop.PendingMax
            ? [load with { Callers = count }]
            : throw ToolException.Usage(
                $"--callers is {count}; expected 1 to {OpenLoop.PendingMax}."
            );
    }

    private static TimeSpan ValidateDuration(string option, TimeSpan time, TimeSpan min) =>
        time >= min && time <= MaxDuration
            ? time
            : throw ToolException.Usage(
                $"{option} is {time.TotalSeconds} s; expected {min.TotalSeconds} s to 1d."
            );

    private static Dictionary<string, string> ReadLabels(string[] labels)
    {
        var read = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var label in labels)
        {
            var equals = label.IndexOf('=', StringComparison.Ordinal);
            read[label[..Math.Max(0, equals)]] =
                equals > 0
                    ? label[(equals + 1)..]
                    : throw ToolException.Usage(
                        $"--label is '{label}'; expected KEY=VALUE, such as scheduler=hash."
                    );
        }

        return read;
    }

    private static string CommandOf(string target, List<LoadSettings> loads)
    {
        var load = loads[0].PerSecond is null
            ? $"--callers {loads[0].Callers}"
            : "--rate " + string.Join(',', loads.Select(load => Number(load.PerSecond!.Value)));
        var length = Number(loads[0].Duration.TotalSeconds);
        return $"waverless bench {target} {load} --for {length}s "
            + $"--warm-up {Number(loads[0].WarmUp.TotalSeconds)}s";
    }

    private static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);
}
