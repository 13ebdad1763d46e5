using Microsoft.Extensions.DependencyInjection;
using Waverless.Dashboard.Hosts;
using Waverless.Hosting;
using Waverless.Splitting;

namespace Waverless.Dashboard.Views;

/// <summary>The graph shows the runs of a function that splits.</summary>
public sealed class RunTests(Site site)
{
    [DeepRunFact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task The_graph_shows_the_progress_and_the_failed_part_and_cancels_a_run()
    {
        await using var node = await LiveCluster.StartAsync(1, configure: AddWords);
        var runs = node.Services.GetRequiredService<ISplitRuns>();
        using var client = new HttpClient { BaseAddress = node.Address };
        using var paused = await client.PostAsync(
            "_waverless/api/v1/flow/pause?function=words/reduce",
            null
        );
        await runs.StartAsync("words/map", new MemoryStream("one\nbad\n"u8.ToArray()), "broken");
        await runs.StartAsync("words/map", new MemoryStream("one\ntwo\n"u8.ToArray()), "book");

        await using var tab = await site.OpenAsync("graph?app=words", node.Address);
        await tab.SeeAsync("part 1 failed");
        await tab.SeeAsync("0 of 3");
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("runs");
        await tab.Button("Cancel book").ClickAsync();
        await tab.Answer("Cancel the run").ClickAsync();

        Assert.Equal(SplitRunState.Cancelled, (await runs.WaitAsync("words/map", "book")).State);
        tab.AssertCalm();
    }

    private static void AddWords(IWaverlessBuilder waverless) =>
        waverless
            .AddFunction(
                "words/map",
                (string part) =>
                    part == "bad\n" ? throw new InvalidOperationException("bad") : part,
                f => f.Post().SplitsInput(size: 4, key: "text_{run}").Retry(attempts: 1)
            )
            .AddFunction(
                "words/reduce",
                (string share) => share,
                f => f.GathersFrom("map", shares: 3, output: "all_{run}_{share}")
            )
            .AddFunction("words/publish", () => "", f => f.OnSet("all_{}_{}"));
}
