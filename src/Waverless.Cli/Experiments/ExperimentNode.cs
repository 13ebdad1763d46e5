using Waverless.Cli.Children;
using Waverless.Cli.Dev;
using Waverless.Cli.Dev.Logs;
using Waverless.Experiments;
using Waverless.Experiments.Costs;
using Waverless.Experiments.Load;
using Waverless.Experiments.Results;
using Waverless.Experiments.Workloads;

namespace Waverless.Cli.Experiments;

/// <summary>A node in a child process that runs the workloads in one runtime.</summary>
internal sealed class ExperimentNode : IAsyncDisposable
{
    private readonly FunctionKind _kind;
    private readonly DataFolder _data;
    private readonly NodeProcess _node;
    private readonly TimeProvider _time;

    private ExperimentNode(
        FunctionKind kind,
        DataFolder data,
        NodeProcess node,
        TimeProvider time
    ) => (_kind, _data, _node, _time) = (kind, data, node, time);

    /// <summary>Starts a node that runs the workloads in the given runtime.</summary>
    /// <exception cref="ToolException">The node could not start.</exception>
    public static async Task<ExperimentNode> StartAsync(
        FunctionKind kind,
        ILogSink log,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var data = new DataFolder(null);
        try
        {
            var settings = new NodeSettings
            {
                Url = "http://127.0.0.1:0",
                DataFolder = Path.Combine(data.Path, "node"),
                Apps = AppsOf(kind, data.Path),
                HasExperiments = kind == FunctionKind.Delegate,
                IsQuiet = true,
            };
            var node = await NodeProcess.StartAsync(settings, log, ct);
            return new ExperimentNode(kind, data, node, time);
        }
        catch
        {
            data.Dispose();
            throw;
        }
    }

    public async Task<BenchRun> RunAsync(
        Experiment experiment,
        LoadSettings load,
        CancellationToken ct
    )
    {
        var call = new HttpCall(new Uri(_node.Url, experiment.Target), experiment.Method)
        {
            Body = experiment.Body,
        };
        await CheckAsync(call, experiment.ExpectedText, ct);
        using var target = new HttpTarget(call);
        var usage = ProcessUsage.IsSupported ? new ProcessUsage(_node.ProcessId) : null;
        var outcome = await new LoadRun(target, usage, _time).RunAsync(
            load with
            {
                PerSecond = experiment.PerSecond,
                Callers = experiment.Callers,
                BeforeCall = experiment.IsCold ? CoolAsync : null,
                // Cold starts need no warm-up. Each one can take as long as thousands of warm
                // calls.
                WarmUp = experiment.IsCold ? TimeSpan.Zero : load.WarmUp,
                Duration = experiment.IsCold ? load.WarmUp + load.Duration : load.Duration,
            },
            ct
        );
        var runtime = _kind.ToString().ToLowerInvariant();
        var start = experiment.IsCold ? "cold" : "warm";
        var labels = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["workload"] = experiment.Workload,
            ["runtime"] = runtime,
            ["start"] = start,
            ["load"] = experiment.Load,
        };
        var name = $"{experiment.Workload}, {runtime}, {start}, {experiment.Load}";
        return RunSummary.Of(name, labels, outcome);

        Task CoolAsync() => _node.SendCommandAsync($"{ChildNode.Trim} {experiment.App}", ct);
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _data.Dispose();
    }

    private static IReadOnlyList<string> AppsOf(FunctionKind kind, string folder)
    {
        switch (kind)
        {
            case FunctionKind.Wasm:
                return [Path.Combine(AppContext.BaseDirectory, "experiments")];
            case FunctionKind.Process:
                var app = Path.Combine(folder, ProcessWorkloads.App);
                ProcessWorkloads.Write(app, ToolProcess.CommandLine(WorkloadsCommand.Name));
                return [app];
            default:
                return [];
        }
    }

    /// <summary>
    /// Checks that the function returns the correct result before it is measured.
    /// </summary>
    private static async Task CheckAsync(HttpCall call, string expected, CancellationToken ct)
    {
        using var http = new HttpClient();
        using var request = call.ToRequest();
        using var response = await http.SendAsync(request, ct);
        var text = await response.Content.ReadAsStringAsync(ct);
        if (!response.IsSuccessStatusCode || !text.Contains(expected, StringComparison.Ordinal))
        {
            throw new WrongResponseException(
                $"{call.Url.PathAndQuery} returned status {(int)response.StatusCode} and '{text}'; "
                    + $"expected a response with '{expected}'."
            );
        }
    }
}
