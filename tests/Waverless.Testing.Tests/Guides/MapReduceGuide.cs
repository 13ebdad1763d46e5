using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Splitting;

namespace Waverless.Testing.Guides;

/// <summary>Runs the code of docs/guides/map-reduce.md.</summary>
public sealed class MapReduceGuide
{
    [Fact]
    public async Task Three_functions_count_words_and_find_the_most_frequent_one()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var host = await WaverlessTestHost.StartAsync(
            waverless => waverless.AddWordFunctions().AddTopFunctions(),
            ct
        );
        var runs = host.Services.GetRequiredService<ISplitRuns>();
        var store = host.Services.GetRequiredKeyedService<IKvStore>("words");
        using var input = new MemoryStream("the whale and the sea\nthe \"end\"\n"u8.ToArray());

        await runs.StartAsync("words/map", input, name: "book", ct);
        var run = await runs.WaitAsync("words/map", "book", ct);
        var lines = await store.GetTextAsync(run.OutputOf("whale"), ct);

        Assert.Equal("the\t3", lines);
    }
}

[Functions("words")]
public static class WordFunctions
{
    [HttpTrigger(HttpVerb.Post), Split]
    public static string Map(string part) =>
        string.Concat(
            from count in part.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
                .CountBy(word => word)
            select $"{count.Key}\t{count.Value}\n"
        );

    [Gather("map", Output = "counts_{run}_{share}")]
    public static string Reduce(string share) =>
        string.Concat(
            from line in share.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let fields = line.Split('\t')
            group int.Parse(fields[1]) by fields[0] into word
            select $"{word.Key}\t{word.Sum()}\n"
        );
}

[Functions("words")]
public static class TopFunctions
{
    [Gather("reduce", Shares = 1, Output = "top_{run}_{share}")]
    public static string Top(string counts) =>
        counts
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .MaxBy(line => int.Parse(line.Split('\t')[1]))
        ?? "";
}
