using System.Text.Json;
using BenchmarkDotNet.Attributes;
using BenchmarkDotNet.Configs;
using Harness.Nodes;
using Scorecard.Rows;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.Benchmarks;

/// <summary>Entities with one index. Baseline: the same JSON in plain keys.</summary>
[MemoryDiagnoser, GroupBenchmarksBy(BenchmarkLogicalGroupRule.ByCategory)]
public class EntityBenchmarks
{
    private const int Groups = 100;
    private const int PageSize = 20;
    private const int Orders = Groups * PageSize;
    private readonly TemporaryFolder _data = new();
    private BenchmarkNode _node = null!;
    private IKvStore _store = null!;
    private int _next;

    [GlobalSetup]
    public async Task StartAsync()
    {
        _node = await KvNode.StartAsync(_data, () => { });
        _store = _node.Store(KvNode.App);
        while (_next < 2 * Orders)
        {
            await (_next < Orders ? SaveEntity() : SetJson());
        }
    }

    [GlobalCleanup]
    public async Task StopAsync()
    {
        await _node.DisposeAsync();
        _data.Dispose();
    }

    [Benchmark(Baseline = true), BenchmarkCategory("Write")]
    public async ValueTask SetJson()
    {
        var order = NextOrder();
        var result = await _store.SetJsonAsync(
            $"plain_{order.Id:D8}",
            order,
            OrderJson.Default.IndexedOrder
        );
        Check.That(result.IsCommitted);
    }

    [Benchmark, BenchmarkCategory("Write")]
    public async ValueTask SaveEntity() =>
        Check.That((await _store.SaveAsync(NextOrder())).IsCommitted);

    [Benchmark(Baseline = true), BenchmarkCategory("Page")]
    public async ValueTask ScanJson()
    {
        var first = _next++ % Groups * PageSize;
        var page = await _store.ScanAsync(new KvRange($"plain_{first:D8}", "plain_~", PageSize));
        var orders = page
            .Entries.Select(entry =>
                JsonSerializer.Deserialize(entry.Value.Span, OrderJson.Default.IndexedOrder)!
            )
            .ToList();
        Check.That(orders.Count == PageSize && orders[0].Id == first);
    }

    [Benchmark, BenchmarkCategory("Page")]
    public async ValueTask QueryByIndex()
    {
        var group = $"group {_next++ % Groups}";
        var page = await _store
            .Query<IndexedOrder>()
            .Where(IndexedOrder.By.Group == group)
            .PageAsync(1, PageSize);
        Check.That(page.Items.Count == PageSize && page.Items[0].Group == group);
    }

    /// <summary>Each pass moves an order to the next group, so that every write changes the index.</summary>
    private IndexedOrder NextOrder()
    {
        var (pass, id) = Math.DivRem(_next++, Orders);
        return new(
            id,
            $"group {(id + pass) % Groups}",
            "a text of the usual length for a value",
            3.5m
        );
    }
}
