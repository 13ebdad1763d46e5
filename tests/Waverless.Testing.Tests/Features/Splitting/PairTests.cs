using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Splitting;

namespace Waverless.Testing;

/// <summary>Split and gather functions with typed keys and values.</summary>
public sealed class PairTests
{
    private const string Output = "out_{run}_{share}";
    private const string Words = "tea\nTea\nthé\ntea\nC:\\temp\n\"tea\"\ntea\nthé\n";

    private static readonly string[] Counts =
    [
        "\"tea\"\t1",
        "C:\\temp\t1",
        "Tea\t1",
        "tea\t3",
        "thé\t2",
    ];

    private static readonly Dictionary<string, Delegate> Maps = new()
    {
        ["dictionary"] = (IEnumerable<string> lines) => lines.CountBy(word => word).ToDictionary(),
        ["task of tuples"] = (IEnumerable<string> lines) =>
            Task.FromResult(lines.Select(word => (word, 1)).ToList()),
        ["asynchronous"] = (IEnumerable<string> lines) =>
            lines.CountBy(word => word).ToAsyncEnumerable(),
        ["lines"] = (IEnumerable<string> lines) => lines.Select(word => $"{word}\t1").ToArray(),
        ["text"] = (string part) => part.Replace("\n", "\t1\r\n", StringComparison.Ordinal),
        ["combined"] = [Combine(nameof(Add))]
        (IEnumerable<string> lines) => lines.Select(word => (word, 1L)),
    };

    public static TheoryData<string> MapNames => [.. Maps.Keys];

    [Theory]
    [MemberData(nameof(MapNames))]
    public async Task Each_form_of_pairs_gives_the_same_counts(string map)
    {
        await using var host = await StartAsync(Maps[map], Sum);

        var (_, lines) = await RunAsync(host, "a/map", Words);

        Assert.Equal(Counts, lines);
    }

    [Fact]
    public async Task Any_text_arrives_in_the_order_of_the_input_and_its_key_finds_the_output()
    {
        string?[] texts = ["a\tb", "a\nb", "a\r", "a\\tb", "", null, "null", "\uD83D"];
        await using var host = await StartAsync(
            (IEnumerable<string> lines) =>
                lines.SelectMany(line => texts.Select(key => (key, texts[int.Parse(line)]))),
            (IEnumerable<IGrouping<string?, string?>> groups) =>
                groups.Select(group =>
                    $"{Array.IndexOf(texts, group.Key)} {group.SequenceEqual(texts)}"
                )
        );

        var (run, lines) = await RunAsync(host, "a/map", "0\n1\n2\n3\n4\n5\n6\n7\n");

        Assert.Equal(texts.Select((_, index) => $"{index} True"), lines);
        foreach (var (index, key) in texts.Index())
        {
            Assert.Contains(
                $"{index} True",
                await host.Store("a").GetTextAsync(run.OutputOf(key!))
            );
        }
    }

    [Fact]
    public async Task Generated_functions_combine_records_by_tuples_and_the_last_one_returns_JSON()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddPriceFunctions()
        );

        var (_, lines) = await RunAsync(host, "prices/map", "tea 1.0\ntea 2\nmilk 1\ntea 1.00\n");

        Assert.Equal(["""{"count":4,"shops":"milk 1=1,tea 1=2,tea 2=1"}"""], lines);
    }

    [Fact]
    public async Task A_combiner_gets_the_values_in_order_also_behind_middleware()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseFunctionMiddleware((context, next) => next(context))
                .AddFunction("a/map", (string part) => part, f => f.SplitsInput())
                .AddFunction(
                    "a/reduce",
                    (IEnumerable<IGrouping<int, string>> groups) =>
                        Task.FromResult(
                            groups.SelectMany(group =>
                                group.Select(value => (group.Key % 2, value))
                            )
                        ),
                    f => f.GathersFrom("map").CombinesWith<string>((one, other) => one + other)
                )
        );

        var result = await host.Invoke("a/reduce", Payload.FromText("3\tc\n2\tx\n1\ta\n1\tb\n"));

        Assert.Equal("1\tabc\n0\tx\n", result.Text);
    }

    [Fact]
    public async Task A_record_of_CSV_is_one_line_and_a_map_of_lines_gets_further_parameters()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "a/map",
                    [Split(ContentType = "text/csv")]
                    (string run, IEnumerable<string> lines) =>
                        lines.Select(line => (run, line.Length))
                )
                .AddFunction(
                    "a/reduce",
                    (string share) => share,
                    f => f.GathersFrom("map", shares: 1, Output)
                )
        );

        var (_, lines) = await RunAsync(host, "a/map", "a,b\r\n\"1\n2\",3");

        Assert.Equal(["r\t3", "r\t7"], lines);
    }

    [FullRunFact]
    public async Task A_key_whose_values_exceed_the_body_limit_is_gathered()
    {
        var value = new string('x', 1_000);
        await using var host = await StartAsync(
            (string part) => Enumerable.Repeat(("hot", value), 10_000),
            (IEnumerable<IGrouping<string, string>> groups) =>
                groups.Select(group => (group.Count(), group.Sum(one => one.Length)))
        );

        var (_, lines) = await RunAsync(host, "a/map", "12345678\n12345678\n");

        Assert.Equal(["20000\t20000000"], lines);
    }

    [Fact]
    public async Task A_dictionary_in_the_order_of_hashes_is_sorted()
    {
        await using var host = await StartAsync(
            (string part) => part,
            (IEnumerable<string> lines) => lines.CountBy(word => word).ToImmutableDictionary()
        );

        var result = await host.Invoke("a/reduce", Payload.FromText(Words));

        Assert.Equal(string.Join('\n', Counts) + '\n', result.Text);
    }

    [Theory]
    [InlineData("7\tmany\n", "The value of the line '7\tmany' cannot be read as Int64")]
    [InlineData("x\t1\n", "The key of the line 'x\t1' cannot be read as Int32")]
    [InlineData("007\t1\n", "Equal keys meet only as '7'")]
    public async Task A_line_of_other_types_fails_with_the_line_and_the_type(
        string share,
        string error
    )
    {
        await using var host = await StartAsync(
            (string part) => part,
            (IEnumerable<IGrouping<int, long>> groups) =>
                groups.Select(group => (group.Key, group.Sum()))
        );

        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            host.Invoke("a/reduce", Payload.FromText(share))
        );

        Assert.Equal(InvocationStatus.BadPayload, refused.Status);
        Assert.Contains(error, refused.Message);
    }

    [Theory]
    [InlineData("comparer", "dictionary with a comparer")]
    [InlineData("line feed", "contains a line feed")]
    [InlineData("response", "returned JSON")]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_response_whose_keys_would_not_meet_fails_the_run_at_once(
        string kind,
        string error
    )
    {
        Delegate map = kind switch
        {
            "comparer" => (string part) =>
                new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase),
            "line feed" => (string part) => new[] { part },
            _ => (string part) => InvocationResult.Completed("{}"u8.ToArray(), "application/json"),
        };
        await using var host = await StartAsync(map, Sum);

        var (run, _) = await RunAsync(host, "a/map", "tea\n");

        Assert.Equal(SplitRunState.Failed, run.State);
        Assert.Contains(error, run.Error);
    }

    [Theory]
    [InlineData("record", "returns PriceTally, which 'reduce' would receive as one JSON")]
    [InlineData("key", "Object cannot be the key")]
    [InlineData("groups", "only a gather function")]
    [InlineData("combiner of other values", "expected 'static Int32 Add(Int32 a, Int32 b)'")]
    [InlineData("combiner of text", "Return pairs, or remove the combiner")]
    public async Task A_signature_that_cannot_work_stops_the_start(string kind, string error)
    {
        Delegate map = kind switch
        {
            "record" => (string part) => Task.FromResult(new PriceTally(1, part)),
            "key" => (string part) => new Dictionary<object, int>(),
            "groups" => Sum,
            "combiner of other values" => [Combine(nameof(Add))]
            (string part) => new[] { (part, 1) },
            _ => [Combine(nameof(Add))] (string part) => part,
        };

        var refused = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(map, Sum));

        Assert.Contains(error, refused.Message);
    }

    [Fact]
    public async Task A_generated_function_that_returns_JSON_cannot_be_gathered()
    {
        var refused = await Assert.ThrowsAsync<AppRejectedException>(() =>
            WaverlessTestHost.StartAsync(waverless =>
                waverless
                    .AddPriceFunctions()
                    .AddFunction("prices/more", Sum, f => f.GathersFrom("report"))
            )
        );

        Assert.Contains("'prices/report' returns PriceTally", refused.Message);
    }

    private static long Add(long one, long other) => one + other;

    private static IEnumerable<(string, long)> Sum(IEnumerable<IGrouping<string, long>> words) =>
        words.Select(word => (word.Key, word.Sum()));

    private static Task<WaverlessTestHost> StartAsync(Delegate map, Delegate reduce) =>
        WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/map", map, f => f.SplitsInput(size: 10))
                .AddFunction("a/reduce", reduce, f => f.GathersFrom("map", shares: 3, Output))
        );

    private static async Task<(SplitRun Run, string[] Lines)> RunAsync(
        WaverlessTestHost host,
        string function,
        string text
    )
    {
        var runs = host.Services.GetRequiredService<ISplitRuns>();
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(text));
        await runs.StartAsync(function, input, "r");
        var run = await runs.WaitAsync(function, "r");
        var lines = new List<string>();
        foreach (var key in run.Outputs)
        {
            var output = await host.Store(function.Split('/')[0]).GetTextAsync(key) ?? "";
            lines.AddRange(output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }

        return (run, [.. lines.Order(StringComparer.Ordinal)]);
    }
}

internal sealed record PriceTally(int Count, string Shops);

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(PriceTally))]
[JsonSerializable(typeof((string, decimal)))]
internal sealed partial class PriceJson : JsonSerializerContext;

[Functions("prices", Json = typeof(PriceJson))]
internal sealed class PriceFunctions
{
    [HttpTrigger(HttpVerb.Post), Split(Size = 16), Combine(nameof(Add))]
    public static IEnumerable<((string Product, decimal Price) Key, PriceTally Value)> Map(
        IEnumerable<string> lines
    ) =>
        from line in lines
        let fields = line.Split(' ')
        select ((fields[0], decimal.Parse(fields[1])), new PriceTally(1, ""));

    public static PriceTally Add(PriceTally one, PriceTally other) =>
        one with
        {
            Count = one.Count + other.Count,
        };

    [Gather("map", Shares = 5)]
    public static async Task<Dictionary<string, int>> ReduceAsync(
        IEnumerable<IGrouping<(string Product, decimal Price), PriceTally>> prices,
        [Inject] TimeProvider time,
        CancellationToken ct
    )
    {
        await Task.Delay(TimeSpan.Zero, time, ct);
        return prices.ToDictionary(
            price => $"{price.Key.Product} {price.Key.Price}",
            price => price.Sum(one => one.Count)
        );
    }

    [Gather("reduce", Shares = 1, Output = "out_{run}_{share}")]
    public static PriceTally Report(IEnumerable<IGrouping<string, int>> prices) =>
        new(
            prices.Sum(price => price.Single()),
            string.Join(',', prices.Select(price => $"{price.Key}={price.Single()}"))
        );
}
