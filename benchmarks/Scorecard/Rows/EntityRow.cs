using System.Diagnostics;
using System.Text.Json;
using Harness.Nodes;
using Waverless.Entities;
using Waverless.Kv;

namespace Scorecard.Rows;

/// <summary>The cost of an index, compared with the same JSON in plain keys.</summary>
internal sealed class EntityRow : IRow
{
    private const int Rounds = 31;
    private const int Writes = 2_000;
    private const int Reads = 500;
    private const int Groups = 100;
    private const int PageSize = 20;

    public string Name => "entity";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await KvNode.StartAsync(data, () => { });
        var store = node.Store(KvNode.App);
        var orders = Enumerable.Range(0, Writes).Select(OrderOf).ToArray();
        var errors = 0L;
        Task<double> SaveAsync() =>
            TimeAsync(
                Writes,
                async call =>
                {
                    var result = await store.SaveAsync(orders[call]);
                    errors += result.IsCommitted ? 0 : 1;
                }
            );
        Task<double> SetAsync() =>
            TimeAsync(
                Writes,
                async call =>
                    await store.SetJsonAsync(
                        $"plain_{call:D8}",
                        orders[call],
                        OrderJson.Default.IndexedOrder
                    )
            );
        Task<double> QueryAsync() =>
            TimeAsync(
                Reads,
                async call =>
                {
                    var page = await store
                        .Query<IndexedOrder>()
                        .Where(IndexedOrder.By.Group == $"group {call % Groups}")
                        .PageAsync(1, PageSize);
                    errors += page.Items.Count == PageSize ? 0 : 1;
                }
            );
        Task<double> PagesAsync() =>
            TimeAsync(Reads, call => ScanAsync(store, call * PageSize % Writes));
        var puts = await Comparison.RunAsync(Rounds, SaveAsync, SetAsync);
        var pages = await Comparison.RunAsync(Rounds, QueryAsync, PagesAsync);
        return
        [
            Line.From(
                "entity with an index, put",
                "us",
                puts,
                Bar.RatioAtMost(1.6),
                "put of the same JSON without an index",
                errors
            ),
            Line.From(
                "entities, page of 20 by an index",
                "us",
                pages,
                Bar.RatioAtMost(2),
                "scan of 20 keys, read as JSON",
                errors
            ),
        ];
    }

    private static async Task ScanAsync(IKvStore store, int first)
    {
        var range = new KvRange($"plain_{first:D8}", "plain_~", PageSize);
        var page = await store.ScanAsync(range);
        foreach (var entry in page.Entries)
        {
            _ = JsonSerializer.Deserialize(entry.Value.Span, OrderJson.Default.IndexedOrder);
        }
    }

    private static async Task<double> TimeAsync(int calls, Func<int, Task> run)
    {
        var began = Stopwatch.GetTimestamp();
        for (var call = 0; call < calls; call++)
        {
            await run(call);
        }

        return Stopwatch.GetElapsedTime(began).TotalMicroseconds / calls;
    }

    private static IndexedOrder OrderOf(int number) =>
        new(
            number,
            $"group {number % Groups}",
            "a text that makes the value as long as usual",
            3.5m
        );
}
