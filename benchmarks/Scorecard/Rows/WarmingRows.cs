using System.Diagnostics;
using System.Globalization;
using System.Threading.Channels;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Timers;

namespace Scorecard.Rows;

/// <summary>
/// The first call of a chain of five Node.js apps on a new node. The time that exceeds a second, warm
/// call is the wait for cold starts. Without warming, that wait is five cold starts.
/// </summary>
/// <param name="work">Whether the functions spend their 200 ms "waiting" or "computing".</param>
internal sealed class ColdChainRow(string work) : IRow
{
    private const int Rounds = 3;

    public string Name => $"warm-chain-{work}";

    public string? Missing => EchoProcess.Missing("node");

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        const int All = ChainNode.Apps;
        const string Against = "the same without warming";
        var waits = await Comparison.ColdAsync(
            Rounds,
            () => WaitMsAsync(true),
            () => WaitMsAsync(false)
        );
        var starts = waits with { Measured = All * waits.Ratio, Baseline = All };
        return
        [
            Line.From($"cold chain, {work}: delay", "ms", waits, Bar.None, Against),
            Line.From($"cold chain, {work}: waited for", "cold", starts, Bar.AtMost(1.5), Against),
        ];
    }

    private async Task<double> WaitMsAsync(bool prewarm)
    {
        await using var chain = await ChainNode.StartAsync(prewarm, isLinked: true);
        var coldMs = await CallAsync(chain);
        return coldMs - await CallAsync(chain);
    }

    private async Task<double> CallAsync(ChainNode chain)
    {
        var began = Stopwatch.GetTimestamp();
        var result = await chain.Node.Invoker.InvokeAsync(
            new InvocationRequest("hop0/work", Payload.FromText(work))
        );
        return result.IsCompleted && await chain.ReceiveAsync() == work
            ? Stopwatch.GetElapsedTime(began).TotalMilliseconds
            : throw new InvalidOperationException($"The chain failed: {result.Error}");
    }
}

/// <summary>
/// Five stopped Node.js apps whose timers are due at the same moment, twice. A firing is cold if its
/// process became ready after the due time.
/// </summary>
internal sealed class ColdTimerRow : IRow
{
    public string Name => "warm-timers";

    public string? Missing => EchoProcess.Missing("node");

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        var (with, without) = (await CountAsync(true), await CountAsync(false));
        const string Against = "the same without warming";
        return
        [
            new(
                "cold starts at 10 due timers",
                "cold",
                with,
                without,
                with / without,
                Bar.AtMost(0),
                Against
            ),
        ];
    }

    private static async Task<double> CountAsync(bool prewarm)
    {
        await using var chain = await ChainNode.StartAsync(prewarm, isLinked: false);
        var cold = 0;
        for (var round = 0; round < 2; round++)
        {
            await chain.WaitUntilColdAsync();
            var due = DateTimeOffset.UtcNow.AddSeconds(4);
            for (var i = 0; i < ChainNode.Apps; i++)
            {
                var timers = chain.Node.Services.GetRequiredKeyedService<ITimers>($"hop{i}");
                await timers.SetAsync(new NamedTimer("one", "tick", FunctionTimer.Once(due)));
            }

            for (var i = 0; i < ChainNode.Apps; i++)
            {
                var readyMs = long.Parse(await chain.ReceiveAsync(), CultureInfo.InvariantCulture);
                cold += readyMs >= due.ToUnixTimeMilliseconds() ? 1 : 0;
            }
        }

        return cold;
    }
}

/// <summary>A new node with five cold apps, and a .NET function that receives their messages.</summary>
internal sealed class ChainNode : IAsyncDisposable
{
    public const int Apps = 5;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TemporaryFolder _folder = new();
    private readonly Channel<string> _received = Channel.CreateUnbounded<string>();

    public BenchmarkNode Node { get; private set; } = null!;

    /// <summary>Starts the node. Apps that are not linked stop soon after each call.</summary>
    public static async Task<ChainNode> StartAsync(bool prewarm, bool isLinked)
    {
        var chain = new ChainNode();
        var apps = chain._folder.At("apps");
        for (var i = 0; i < Apps; i++)
        {
            WriteApp(
                Path.Combine(apps, $"hop{i}"),
                isLinked && i + 1 < Apps ? $"hop{i + 1}/work" : "host/end"
            );
        }

        chain.Node = await BenchmarkNode.StartAsync(
            chain._folder.At("node"),
            waverless =>
                waverless
                    .AddApps(apps)
                    .AddFunction(
                        "host/end",
                        (string text) => chain._received.Writer.TryWrite(text),
                        f => f.OnMessage()
                    )
                    .Configure(options =>
                    {
                        options.Prewarm = prewarm;
                        if (!isLinked)
                        {
                            options.Processes.IdleTimeout = TimeSpan.FromMilliseconds(300);
                        }
                    })
        );
        await chain.WaitUntilColdAsync();
        return chain;
    }

    public Task<string> ReceiveAsync() => _received.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

    public async Task WaitUntilColdAsync()
    {
        using var limit = new CancellationTokenSource(Timeout);
        var apps = Node
            .Services.GetRequiredService<Waverless.Nodes.Node>()
            .Catalog.Current.Apps.Values;
        while (apps.Any(app => app.Loaded is Waverless.Scheduling.IWarmableApp { IsWarm: true }))
        {
            await Task.Delay(50, limit.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        _folder.Dispose();
    }

    private static void WriteApp(string folder, string next)
    {
        var source = Path.Combine(AppContext.BaseDirectory, "Apps", "node_chain");
        foreach (var file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(folder, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        File.WriteAllText(
            Path.Combine(folder, "app.yaml"),
            $"fns:\n  work: {{rpc: , messages: , sends: [{next}]}}\n"
                + $"  tick: {{rpc: , sends: [{next}]}}\nenv: {{NEXT: {next}}}\n"
        );
    }
}
