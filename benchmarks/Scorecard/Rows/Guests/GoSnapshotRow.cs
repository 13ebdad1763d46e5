using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;

namespace Scorecard.Rows;

/// <summary>An invocation of a Go command with a snapshot, and of the same file without a snapshot.</summary>
internal sealed class GoSnapshotRow(string program, string payload, string answer) : IRow
{
    private const string Manifest = "fns: {run: {wasi: {clean_env: true}}}";

    public static GoSnapshotRow Hello { get; } = new("hello", "", "hello");

    public static GoSnapshotRow Quote { get; } =
        new("quote", """{"item":"tea","count":3}""", """{"item":"tea","total":7.5}""");

    public string Name => $"guest-snapshot-{program}";

    public string? Missing => EchoProcess.Missing("go");

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await BuildAsync(data.At("app.wasm"));
        await WriteAppAsync(data, "plain", Manifest);
        await WriteAppAsync(data, "saved", $"snapshot: true\n{Manifest}");
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless => waverless.AddApps(data.At("plain")).AddApps(data.At("saved"))
        );
        TimedCall Call(string app) =>
            new(node, new($"{app}/run", Payload.FromText(payload)), $"{answer}\n");

        return
        [
            await Call("saved")
                .CompareAsync(
                    $"Go from a snapshot, {program}",
                    Call("plain"),
                    Bar.RatioAtMost(0.2),
                    "the same command without a snapshot"
                ),
        ];
    }

    private static Task WriteAppAsync(TemporaryFolder data, string app, string manifest)
    {
        Directory.CreateDirectory(data.At(app));
        File.Copy(data.At("app.wasm"), data.At($"{app}/app.wasm"));
        return File.WriteAllTextAsync(data.At($"{app}/app.yaml"), manifest);
    }

    private async Task BuildAsync(string output)
    {
        var start = new ProcessStartInfo("go", ["build", "-o", output, "main.go"])
        {
            WorkingDirectory = GuestApps.Folder($"go_{program}"),
            Environment =
            {
                ["GOOS"] = "wasip1",
                ["GOARCH"] = "wasm",
                ["CGO_ENABLED"] = "0",
            },
        };
        using var go = Process.Start(start)!;
        await go.WaitForExitAsync();
        if (go.ExitCode != 0)
        {
            throw new InvalidOperationException($"'go build' ended with code {go.ExitCode}.");
        }
    }
}
