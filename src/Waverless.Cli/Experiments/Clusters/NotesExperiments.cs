using System.Globalization;
using Waverless.Cli.Bench;
using Waverless.Cli.Dev.Logs;
using Waverless.Cli.Experiments.Networks;
using Waverless.Cli.Terminals;
using Waverless.Experiments;
using Waverless.Experiments.Load;
using Waverless.Experiments.Notes;
using Waverless.Experiments.Results;

namespace Waverless.Cli.Experiments.Clusters;

/// <summary>Measures the notes application on one node, and in a cluster with each scheduler.</summary>
internal sealed class NotesExperiments(Terminal terminal, ILogSink log)
{
    public const int ClusterNodes = 3;

    private const double LowRate = 100;
    private const int HighCallers = 32;
    private const int WarmUpCallers = 4;

    /// <summary>Measures one node under a low and a high load.</summary>
    /// <exception cref="ToolException">The node did not start.</exception>
    /// <exception cref="WrongResponseException">A response was wrong.</exception>
    public async Task<List<BenchRun>> RunSingleAsync(LoadSettings load, CancellationToken ct)
    {
        await using var nodes = await NotesNodes.StartAsync(null, log, ct);
        var (notes, _) = await NotesWorkload.PrepareAsync(nodes.Clients, terminal.Time, ct);
        (string Name, LoadSettings Settings)[] loads =
        [
            (Experiment.Low, load with { PerSecond = LowRate }),
            (Experiment.High, load with { Callers = HighCallers }),
        ];
        List<BenchRun> runs = [];
        foreach (var (level, settings) in loads)
        {
            var name = $"{notes.Name}, 1 node, {level}";
            var mix = new CallMix(nodes.Clients, notes.Calls);
            var outcome = await RunAsync(name, nodes, mix, settings, ct);
            runs.Add(RunSummary.Of(name, LabelsOf(notes, nodes, level), outcome));
        }

        return runs;
    }

    /// <summary>Measures each workload with each scheduler, in one cluster.</summary>
    /// <exception cref="ToolException">A node did not start.</exception>
    /// <exception cref="WrongResponseException">A response was wrong.</exception>
    public async Task<List<BenchRun>> RunClusterAsync(
        ILimitedNetwork network,
        IReadOnlyList<string> schedulers,
        LoadSettings load,
        CancellationToken ct
    )
    {
        await using var nodes = await NotesNodes.StartAsync(network, log, ct);
        var (notes, preview) = await NotesWorkload.PrepareAsync(nodes.Clients, terminal.Time, ct);
        var plan = (
            from workload in new[] { notes, preview }
            from scheduler in schedulers
            select (workload, scheduler)
        ).ToList();

        // Warm up the nodes. Otherwise, the first scheduler would be measured while the JIT compiler
        // is still compiling code.
        var warmUp = new LoadSettings
        {
            Callers = WarmUpCallers,
            WarmUp = TimeSpan.Zero,
            Duration = load.Duration / 4,
        };
        foreach (var (workload, scheduler) in plan)
        {
            await nodes.SelectAsync(scheduler, ct);
            await workload.ConnectAsync(nodes.Clients, terminal.Time, ct);
            var mix = new CallMix(nodes.Clients, workload.Calls);
            await RunAsync($"warm-up: {workload.Name}, {scheduler}", nodes, mix, warmUp, ct);
        }

        List<BenchRun> runs = [];
        foreach (var (workload, scheduler) in plan)
        {
            await nodes.SelectAsync(scheduler, ct);
            var name = $"{workload.Name}, {nodes.Clients.Count} nodes, {scheduler}";
            var labels = LabelsOf(workload, nodes, Experiment.Low);
            labels["scheduler"] = scheduler;
            labels["network"] = network.Kind.ToString().ToLowerInvariant();
            labels["bandwidth"] = network.Limits.BandwidthText;
            labels["delay"] = network.Limits.DelayText;
            var (mix, before) = (new CallMix(nodes.Clients, workload.Calls), network.CountBytes());
            var outcome = await RunAsync(name, nodes, mix, load with { PerSecond = LowRate }, ct);
            runs.Add(
                RunSummary.Of(name, labels, outcome) with
                {
                    NetworkBytesPerCall = (network.CountBytes() - before) / mix.Calls,
                }
            );
        }

        return runs;
    }

    private async Task<LoadOutcome> RunAsync(
        string name,
        NotesNodes nodes,
        CallMix mix,
        LoadSettings load,
        CancellationToken ct
    )
    {
        using var progress = new ProgressLine(terminal, name, load.WarmUp + load.Duration);
        return await new LoadRun(mix, nodes.Usage, terminal.Time).RunAsync(load, ct);
    }

    private static Dictionary<string, string> LabelsOf(
        NotesWorkload workload,
        NotesNodes nodes,
        string load
    ) =>
        new(StringComparer.Ordinal)
        {
            ["workload"] = workload.Name,
            ["nodes"] = nodes.Clients.Count.ToString(CultureInfo.InvariantCulture),
            ["load"] = load,
        };
}

/// <summary>Sends each request equally often to each node, in a fixed order.</summary>
internal sealed class CallMix : ILoadTarget
{
    private const int Seed = 340;

    private readonly (HttpMessageInvoker Node, HttpCall Call)[] _order;
    private long _calls;

    public CallMix(IReadOnlyList<HttpMessageInvoker> nodes, IReadOnlyList<HttpCall> calls)
    {
        _order = [.. from call in calls from node in nodes select (node, call)];
#pragma warning disable CA5394 // A seeded sequence is wanted, not a secret.
        new Random(Seed).Shuffle(_order);
#pragma warning restore CA5394
    }

    /// <summary>Number of requests that were sent.</summary>
    public long Calls => Interlocked.Read(ref _calls);

    public ValueTask<string?> CallAsync()
    {
        var (node, call) = _order[Interlocked.Increment(ref _calls) % _order.Length];
        return HttpTarget.CallAsync(node, call);
    }
}
