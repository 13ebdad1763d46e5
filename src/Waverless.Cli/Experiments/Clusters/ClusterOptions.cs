using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Experiments.Networks;
using Waverless.Experiments.Networks;
using Waverless.Scheduling;

namespace Waverless.Cli.Experiments.Clusters;

/// <summary>The options of <c>waverless experiments</c> for the cluster.</summary>
internal sealed class ClusterOptions
{
    private static readonly Option<string[]> Scheduler = new("--scheduler")
    {
        Description = "Measures only this scheduler in the cluster. May be repeated",
        HelpName = "NAME",
    };

    private static readonly Option<string?> Bandwidth = new("--bandwidth")
    {
        Description = "Rate at which each node can send to the others. Default: 100mbit",
        HelpName = "RATE",
    };

    private static readonly Option<TimeSpan?> Delay = Durations.Option(
        "--delay",
        "Delay between nodes, in each direction. Default: 5ms"
    );

    private static readonly Option<NetworkKind?> Network = new("--network")
    {
        Description = "How to throttle the network. Default: tc if it works, otherwise relay",
    };

    private readonly NetworkLimits _limits;
    private readonly NetworkKind? _network;

    /// <summary>Reads and checks the options.</summary>
    /// <exception cref="ToolException">An option has an invalid value.</exception>
    public ClusterOptions(CommandRun run)
    {
        var known = new SchedulerCatalog([], Random.Shared, run.Terminal.Time).Names;
        var chosen = run.Get(Scheduler) ?? [];
        if (chosen.Except(known).FirstOrDefault() is { } unknown)
        {
            throw ToolException.Usage(
                $"--scheduler is '{unknown}'; expected one of {string.Join(", ", known)}."
            );
        }

        Schedulers = chosen.Length > 0 ? [.. chosen.Distinct()] : [.. known];
        _network = run.Get(Network);
        _limits = LimitsOf(run);
        Arguments =
            string.Concat(chosen.Select(name => $" --scheduler {name}"))
            + (run.Get(Bandwidth) is null ? "" : $" --bandwidth {_limits.BandwidthText}")
            + (run.Get(Delay) is null ? "" : $" --delay {_limits.DelayText}")
            + (_network is null ? "" : $" --network {_network}".ToLowerInvariant());
    }

    public static IReadOnlyList<Option> All { get; } = [Scheduler, Bandwidth, Delay, Network];

    public IReadOnlyList<string> Schedulers { get; }

    /// <summary>
    /// The options that the user specified, as command-line text with a leading space. Empty if there
    /// are none.
    /// </summary>
    public string Arguments { get; }

    /// <summary>Creates the network and prints the method that is used to limit it.</summary>
    /// <exception cref="ToolException"><c>tc</c> was requested and cannot be used.</exception>
    public async Task<ILimitedNetwork> CreateNetworkAsync(CommandRun run, CancellationToken ct)
    {
        const int Nodes = NotesExperiments.ClusterNodes;
        var limits = $"the network to {_limits.BandwidthText}, with a delay of {_limits.DelayText}";
        var reason = "";
        if (_network != NetworkKind.Relay)
        {
            try
            {
                var network = await TcNetwork.CreateAsync(Nodes, _limits, ct);
                run.Output.Note($"tc limits {limits}.");
                return network;
            }
            catch (IOException e)
            {
                reason = $" tc cannot be used: {e.Message.TrimEnd('.')}.";
            }
        }

        if (_network == NetworkKind.Tc)
        {
            throw new ToolException(
                ExitCode.Failed,
                "no_tc",
                reason.TrimStart(),
                "Use --network relay, which works on every machine."
            );
        }

        run.Output.Note($"A relay limits {limits}.{reason}");
        return new RelayNetwork(Nodes, _limits);
    }

    private static NetworkLimits LimitsOf(CommandRun run)
    {
        var limits = NetworkLimits.Default with
        {
            Delay = run.Get(Delay) ?? NetworkLimits.Default.Delay,
        };
        if (limits.Delay > NetworkLimits.MaxDelay)
        {
            throw ToolException.Usage(
                $"--delay is {limits.DelayText}; expected at most "
                    + $"{NetworkLimits.MaxDelay.TotalMilliseconds}ms."
            );
        }

        return run.Get(Bandwidth) is not { } text ? limits
            : NetworkLimits.ParseBandwidth(text) is { } bits ? limits with { BitsPerSecond = bits }
            : throw ToolException.Usage(
                $"--bandwidth is '{text}'; expected {NetworkLimits.ExpectedBandwidth}."
            );
    }
}
