using System.Text.Json;
using Waverless.Cli.Bench;
using Waverless.Cli.Experiments.Clusters;
using Waverless.Cli.Experiments.Networks;
using Waverless.Cli.Hosts;
using Waverless.Experiments.Networks;
using Waverless.Experiments.Notes;
using Waverless.Experiments.Results;

namespace Waverless.Cli.Experiments;

/// <summary>Runs alone, because calls fail if other tests leave the nodes no processor time.</summary>
[CollectionDefinition(nameof(ClusterExperimentTests), DisableParallelization = true)]
[Collection(nameof(ClusterExperimentTests))]
public sealed class ClusterExperimentTests : IDisposable
{
    private static readonly string[] Schedulers =
    [
        "adaptive",
        "hash",
        "least-loaded",
        "locality",
        "random",
        "straw2",
    ];

    private readonly ToolSession _tool = new()
    {
        Folder = Directory.CreateTempSubdirectory("waverless-experiments-").FullName,
    };

    [DeepRunFact]
    public async Task The_table_has_a_row_for_each_scheduler_and_no_call_fails()
    {
        var response = await RunAsync("--only notes --only cluster --network relay --out all.json");

        string[] rows =
        [
            "notes, 1 node, low",
            "notes, 1 node, high",
            .. Schedulers.Select(scheduler => $"notes, 3 nodes, {scheduler}"),
            .. Schedulers.Select(scheduler => $"preview, 3 nodes, {scheduler}"),
        ];
        Assert.Equal(
            rows,
            response.Ends(ExitCode.Ok).Lines.Skip(1).Select(line => line.Split("  ")[0])
        );
        Assert.EndsWith("NETWORK B/CALL", response.Lines[0], StringComparison.Ordinal);
        var runs = await ReadAsync("all.json");
        Assert.All(runs, run => Assert.Equal(0, run.Errors));
        Assert.All(runs.Skip(2), run => Assert.Equal(100, run.Requests));
        Assert.Equal(
            ("relay", "100mbit", "5ms"),
            (runs[^1].Label("network"), runs[^1].Label("bandwidth"), runs[^1].Label("delay"))
        );
        AssertHashMovesTheTexts(runs);
    }

    /// <summary>Uses no delay, because many kernels have tbf but not netem.</summary>
    [DeepRunFact]
    public async Task Nodes_in_network_namespaces_send_their_calls_through_tc()
    {
        var response = await RunAsync(
            "--only cluster --network tc --delay 0ms --scheduler hash --out tc.json"
        );
        Assert.SkipWhen(
            response.Error.Contains("tc cannot be used", StringComparison.Ordinal),
            response.Error
        );

        response.Ends(ExitCode.Ok);
        var runs = await ReadAsync("tc.json");
        Assert.Equal(["tc", "tc"], runs.Select(run => run.Label("network")));
        AssertHashMovesTheTexts(runs);
    }

    [DeepRunFact]
    public async Task Running_nodes_use_the_scheduler_that_was_selected_last()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var network = new RelayNetwork(3, NetworkLimits.Default);
        await using var nodes = await NotesNodes.StartAsync(network, new Nowhere(), ct);
        var (_, preview) = await NotesWorkload.PrepareAsync(nodes.Clients, TimeProvider.System, ct);

        Assert.InRange(await ForwardedShareAsync("random"), 0.3, 0.95);
        Assert.NotInRange(await ForwardedShareAsync("hash"), 0.3, 0.95);

        async Task<double> ForwardedShareAsync(string scheduler)
        {
            const int Calls = 60;
            await nodes.SelectAsync(scheduler, ct);
            var (mix, before) = (
                new CallMix([nodes.Clients[0]], preview.Calls),
                network.CountBytes()
            );
            while (mix.Calls < Calls)
            {
                Assert.Null(await mix.CallAsync());
            }

            return (network.CountBytes() - before) / (Calls * 2.0 * NotesWorkload.PreviewBytes);
        }
    }

    [DeepRunTheory]
    [InlineData("--scheduler fastest", "expected one of adaptive, hash,")]
    [InlineData("--bandwidth 100", "such as 100mbit")]
    [InlineData("--bandwidth 0.5mbit", "from 1mbit to 10gbit")]
    [InlineData("--bandwidth 11gbit", "from 1mbit to 10gbit")]
    [InlineData("--delay 101ms", "at most 100ms")]
    [InlineData("--only notes --delay 1ms", "Add '--only cluster'")]
    [InlineData("--runtime wasm --scheduler hash", "Add '--only cluster'")]
    [InlineData("--only cluster --runtime wasm", "Add '--only runtimes'")]
    public async Task Invalid_options_are_rejected_before_a_node_starts(
        string options,
        string error
    ) =>
        Assert.Contains(
            error,
            (await RunAsync(options)).Ends(ExitCode.Usage).Error,
            StringComparison.Ordinal
        );

    [DeepRunTheory]
    [InlineData("1mbit", 1_000_000)]
    [InlineData("2.5Mbit", 2_500_000)]
    [InlineData("10gbit", 10_000_000_000)]
    public void Rates_have_the_units_of_tc(string text, long bitsPerSecond) =>
        Assert.Equal(bitsPerSecond, NetworkLimits.ParseBandwidth(text));

    public void Dispose() => Directory.Delete(_tool.Folder, recursive: true);

    /// <summary>Two thirds of the texts go to another node, and their HTML comes back.</summary>
    private static void AssertHashMovesTheTexts(IReadOnlyList<BenchRun> runs) =>
        Assert.InRange(
            runs.Single(run => run.Name == "preview, 3 nodes, hash").NetworkBytesPerCall ?? 0,
            NotesWorkload.PreviewBytes,
            2 * NotesWorkload.PreviewBytes
        );

    private Task<ToolResult> RunAsync(string options) =>
        _tool.RunAsync(["experiments", "--quick", .. options.Split(' ')]);

    /// <summary>Reads a result file, and checks it against its schema.</summary>
    private async Task<IReadOnlyList<BenchRun>> ReadAsync(string name)
    {
        var path = Path.Combine(_tool.Folder, name);
        var schemaFile = Repository.PathOf("docs/schema/bench-result.schema.json");
        using var json = JsonDocument.Parse(await File.ReadAllTextAsync(path));
        using var schema = JsonDocument.Parse(await File.ReadAllTextAsync(schemaFile));
        Assert.Empty(new JsonSchema(schema.RootElement).Check(json.RootElement));
        return (await ResultFiles.ReadAsync(path, default)).Runs;
    }
}
