using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;
using Waverless.Splitting;

namespace Waverless.Cli;

public sealed class RunsCommandTests
{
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
