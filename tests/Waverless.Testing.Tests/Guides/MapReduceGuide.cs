using System.Data;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Sylvan.Data.Csv;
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

        Assert.Equal("the\t3\n\"end\"\t1\n", lines);
    }

    [Fact]
    public async Task The_sum_by_customer_reads_quoted_fields_in_several_parts()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var host = await WaverlessTestHost.StartAsync(
            waverless => waverless.AddSalesFunctions(),
            ct
        );
        var runs = host.Services.GetRequiredService<ISplitRuns>();
        var row = $"\"{new string('\n', 1_000)}\",\"Ames, \"\"Bo\"\"\",2\r\n";
        var csv = $"\uFEFFnote,customer,cents\r\n{string.Concat(Enumerable.Repeat(row, 1_500))}";
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(csv));

        await runs.StartAsync("sales/map", input, name: "may", ct);
        var run = await runs.WaitAsync("sales/map", "may", ct);

        Assert.Equal(2, run.Stages[0].Total);
        var lines = await host.Store("sales").GetTextAsync(run.OutputOf("Ames, \"Bo\""), ct);
        Assert.Equal("Ames, \"Bo\"\t3000\n", lines);
    }
}

[Functions("words")]
public static class WordFunctions
{
    [HttpTrigger(HttpVerb.Post), Split, Combine(nameof(Add))]
    public static IEnumerable<(string, long)> Map(IEnumerable<string> lines) =>
        lines
            .SelectMany(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(word => (word, 1L));

    public static long Add(long a, long b) => a + b;

    [Gather("map", Output = "counts_{run}_{share}")]
    public static IEnumerable<(string, long)> Reduce(IEnumerable<IGrouping<string, long>> words) =>
        words.Select(word => (word.Key, word.Sum()));
}

[Functions("words")]
public static class TopFunctions
{
    [Gather("reduce", Shares = 1, Output = "top_{run}_{share}")]
    public static IEnumerable<(string, long)> Top(IEnumerable<IGrouping<string, long>> words) =>
        words
            .Select(word => (word.Key, Count: word.Single()))
            .OrderByDescending(word => word.Count)
            .Take(2);
}

[Functions("sales")]
public static class SalesFunctions
{
    [HttpTrigger(HttpVerb.Post), Split(ContentType = "text/csv"), Combine(nameof(Add))]
    public static IEnumerable<(string, long)> Map(Stream part)
    {
        using var rows = CsvDataReader.Create(new StreamReader(part));
        while (rows.Read())
        {
            yield return (rows.GetString("customer"), rows.GetInt64("cents"));
        }
    }

    public static long Add(long a, long b) => a + b;

    [Gather("map", Output = "sums_{run}_{share}")]
    public static IEnumerable<(string, long)> Reduce(
        IEnumerable<IGrouping<string, long>> customers
    ) => customers.Select(customer => (customer.Key, customer.Sum()));
}
