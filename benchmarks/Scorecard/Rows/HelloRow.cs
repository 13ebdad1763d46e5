using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Nodes;
using Waverless.Runtime;

namespace Scorecard.Rows;

/// <summary>
/// Memory of an idle function in a process, and the time of a call that must start it first.
/// Baseline: the same function as a WebAssembly guest.
/// </summary>
internal sealed class HelloRow(string title, string app, string program) : IRow
{
    private const int Rounds = 15;

    /// <summary>
    /// Number of guests, because the memory of a single one is too small to measure.
    /// </summary>
    private const int Guests = 200;

    public string Name => $"hello-{app}";

    public string? Missing => EchoProcess.Missing(program);

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless =>
                waverless
                    .AddApps(Guest.Folder)
                    .AddApps(Path.Combine(AppContext.BaseDirectory, "Apps", app))
        );
        var cluster = node.Services.GetRequiredService<Node>();
        await CallAsync(node, Guest.Address);
        var guest = await GuestMebibytesAsync(node, cluster);
        await CallAsync(node, $"{app}/hello");
        var process = ProcessMemory.OfDescendants();
        var starts = await Comparison.ColdAsync(
            Rounds,
            async () =>
            {
                await cluster.Catalog.Current.Apps[app].Loaded.TrimAsync(0, default);
                return await CallAsync(node, $"{app}/hello");
            },
            () => CallAsync(node, Guest.Address)
        );
        return
        [
            Line.From($"first call, {title}", "ms", starts, Bar.None, "a wasm guest in C"),
            new(
                $"memory while idle, {title}",
                "MiB",
                process,
                guest,
                process / guest,
                Bar.None,
                "a wasm guest in C"
            ),
        ];
    }

    /// <summary>Returns the additional memory of a node per loaded app, in MiB.</summary>
    private static async Task<double> GuestMebibytesAsync(BenchmarkNode node, Node cluster)
    {
        var before = ProcessMemory.OfThisProcess();
        for (var number = 0; number < Guests; number++)
        {
            var package = AppPackageReader.FromFolder(Guest.Folder, $"guest-{number}");
            await cluster.Deployer.DeployAsync(new AppVersion(package, null), default);
            await CallAsync(node, $"guest-{number}/{Guest.Export}");
        }

        return (ProcessMemory.OfThisProcess() - before) / Guests;
    }

    /// <summary>Returns the duration of a call in milliseconds.</summary>
    private static async Task<double> CallAsync(BenchmarkNode node, string function)
    {
        var began = Stopwatch.GetTimestamp();
        var result = await node.Invoker.InvokeAsync(
            new InvocationRequest(function, Payload.FromText("you"))
        );
        var elapsed = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        return result.IsCompleted
            ? elapsed
            : throw new InvalidOperationException($"{result.Status}: {result.Error}");
    }
}
