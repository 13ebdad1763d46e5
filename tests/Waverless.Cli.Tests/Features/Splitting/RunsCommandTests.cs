using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;
using Waverless.Splitting;

namespace Waverless.Cli;

public sealed class RunsCommandTests
{
    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task A_started_run_shows_its_progress_and_only_a_success_replaces_the_file()
    {
        await using var node = new ToolNode
        {
            Configure = waverless =>
                waverless.AddFunction(
                    "words/map",
                    (string part) =>
                        part == "bad\n" ? throw new FormatException("Unreadable.") : part,
                    f => f.SplitsInput(size: 4).Retry(attempts: 1)
                ),
        };
        await node.InitializeAsync();
        var folder = Directory.CreateTempSubdirectory().FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "in"), "one\ntwo\n");
        var tool = node.Tool with { Folder = folder, Input = "six\nbad\n" };
        Task<ToolResult> RunAsync(string line) => tool.RunAsync(line.Split(' '));

        var good = await RunAsync("runs start words/map in --name a --output out");
        var bad = await RunAsync("runs start words/map - --output out");
        var saved = await File.ReadAllTextAsync(Path.Combine(folder, "out"));
        Directory.Delete(folder, recursive: true);

        Assert.Contains("map 2/2", good.Ends(ExitCode.Ok).Error);
        Assert.Matches(
            "part 1 of map.* failed in attempt 1: .*Unreadable",
            bad.Ends(ExitCode.Failed).Error
        );
        Assert.Equal("one\ntwo\n", saved);
        Assert.Equal(saved, (await RunAsync("runs result words/map a")).Ends(ExitCode.Ok).Out);
        Assert.Equal(
            saved,
            (await RunAsync("runs follow words/map a --output -")).Ends(ExitCode.Ok).Out
        );
        (await RunAsync("runs part words/map a 0")).Ends(ExitCode.NotFound);
    }

    [Fact]
    public async Task Runs_are_listed_shown_and_cancelled()
    {
        await using var node = new ToolNode
        {
            Configure = waverless =>
                waverless
                    .AddFunction("words/map", (string part) => part, f => f.SplitsInput(size: 4))
                    .AddFunction(
                        "words/reduce",
                        (string share) => share,
                        f => f.GathersFrom("map", shares: 2, output: "all_{run}_{share}")
                    ),
        };
        await node.InitializeAsync();
        var runs = node.Services.GetRequiredService<ISplitRuns>();
        async Task<string> RunAsync(string line) =>
            (await node.Tool.RunAsync(line.Split(' '))).Ends(ExitCode.Ok).Out;

        await runs.StartAsync("words/map", new MemoryStream("one\ntwo\n"u8.ToArray()), "a");
        await runs.WaitAsync("words/map", "a");
        await RunAsync("flow pause words/reduce");
        await runs.StartAsync("words/map", Stream.Null, "b");

        Assert.Matches("a +succeeded +map 2/2, reduce 2/2", await RunAsync("runs list words/map"));
        Assert.DoesNotContain("succeeded", await RunAsync("runs list words/map --after a"));
        Assert.Contains("all_a_1", await RunAsync("runs show words/map a"));
        Assert.Contains("already ended", await RunAsync("runs cancel words/map a"));
        Assert.Contains("requested", await RunAsync("runs cancel words/map b"));
        Assert.Equal(SplitRunState.Cancelled, (await runs.WaitAsync("words/map", "b")).State);
        Assert.Matches(
            @"^words/map \(splits\)\s+-> words/reduce +\(gather\)\s+words/reduce\s*$",
            await RunAsync("graph --app words")
        );
        (await node.Tool.RunAsync("runs", "show", "words/map", "c")).Ends(ExitCode.NotFound);
        (await node.Tool.RunAsync("runs", "list", "words")).Ends(ExitCode.Usage);
    }
}
