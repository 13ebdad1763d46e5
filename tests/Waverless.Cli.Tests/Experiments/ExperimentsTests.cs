using Waverless.Cli.Dev.Logs;
using Waverless.Experiments;
using Waverless.Experiments.Load;

namespace Waverless.Cli.Experiments;

public sealed class ExperimentsTests
{
    private static readonly LoadSettings Shortest = new()
    {
        WarmUp = TimeSpan.Zero,
        Duration = TimeSpan.FromMilliseconds(200),
    };

    [DeepRunTheory]
    [InlineData(FunctionKind.Wasm)]
    [InlineData(FunctionKind.Delegate)]
    [InlineData(FunctionKind.Process)]
    internal async Task Every_workload_runs_without_errors_in_every_runtime(FunctionKind kind)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Function processes need a UNIX system.");
        var (log, ct) = (new Nowhere(), TestContext.Current.CancellationToken);
        await using var node = await ExperimentNode.StartAsync(kind, log, TimeProvider.System, ct);

        foreach (var experiment in ExperimentPlan.Of(kind))
        {
            var run = await node.RunAsync(experiment, Shortest, ct);
            Assert.Equal(0, run.Errors);
        }
    }
}

/// <summary>Discards the log of nodes.</summary>
internal sealed class Nowhere : ILogSink
{
    public void Add(LogEntry entry) { }
}
