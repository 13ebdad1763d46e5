using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

/// <summary>The indexes of entities always agree with the entities.</summary>
public sealed class IndexTests
{
    [Fact]
    public async Task Concurrent_writers_leave_the_indexes_consistent_with_the_data()
    {
        var rounds = DeepRun.Choose(1, 20);
        var changes = new ConcurrentBag<string>();
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/change",
                static (FunctionContext context) => ChangeAsync(context),
                f => f.OnSet("change_{change}").Writes<Item>().Writes("done_{}")
            )
        );
        var store = host.Store("shop");

        for (var round = 0; round < rounds; round++)
        {
            var writers = Enumerable.Range(round * 8, 8).Select(WriteAsync);
            await Task.WhenAll(writers);
            foreach (var change in changes)
            {
                await host.TextAsync("shop", $"done_{change}");
            }

            await CompareAsync(store);
        }

        async Task WriteAsync(int writer)
        {
            await Task.Yield();
            var random = new Random(writer);
            for (var step = 0; step < 40; step++)
            {
                var item = ItemOf(random);
                var key = Item.KeyOf(item.Shop, item.Number);
                var result = random.Next(5) switch
                {
                    0 => await store.DeleteAsync(key),
                    1 => await store.TryAddAsync(item),
                    2 => await store.TryUpdateAsync(key, old => old with { Price = old.Price + 1 }),
                    3 => await ChangeInFunctionAsync($"{writer}-{step}"),
                    _ => await store.SaveAsync(item),
                };
                Assert.True(
                    result.Status is CommitStatus.Committed or CommitStatus.ConditionFailed,
                    result.Reason
                );
            }
        }

        ValueTask<CommitResult> ChangeInFunctionAsync(string change)
        {
            changes.Add(change);
            return store.SetTextAsync($"change_{change}", "");
        }
    }

    [Fact]
    public async Task Queries_filter_sort_and_count()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        Item[] items =
        [
            .. from number in Enumerable.Range(0, 50)
            select new Item(
                $"s {number % 2}/",
                number,
                number % 3 == 0 ? null : "g",
                number % 7 - 3.5m
            )
            {
                Color = number % 4 == 0 ? null : (Color)(number % 2),
                Note = $"{number}",
            },
        ];
        foreach (var item in items)
        {
            await store.SaveAsync(item);
        }

        var group = store.Query<Item>().Where(Item.By.Group == "g");
        var expected = items
            .Where(item => item.Group == "g")
            .OrderBy(item => item.Price)
            .ThenBy(item => $"{Item.KeyOf(item.Shop, item.Number)}", StringComparer.Ordinal)
            .ToList();
        Assert.Equal(expected.Count, await group.CountAsync());
        Assert.Equal(expected[10..15], (await group.OrderBy(Item.By.Price).PageAsync(3, 5)).Items);
        Assert.Equal(
            Enumerable.Reverse(expected).Take(5),
            (await group.OrderByDescending(Item.By.Price).PageAsync(1, 5)).Items
        );
        Assert.Equal(
            items.Count(item => item is { Group: null, Price: > -1.5m and <= 1.5m }),
            await store
                .Query<Item>()
                .Where(Item.By.Group == null)
                .Where(Item.By.Price > -1.5m)
                .Where(Item.By.Price <= 1.5m)
                .CountAsync()
        );
        Assert.Equal(
            items.Count(item => item.Color < Color.Green),
            await store.Query<Item>().Where(Item.By.Color < Color.Green).CountAsync()
        );
        Assert.Equal(50, await store.Query<Item>().CountAsync());
        var last = await group.PageAsync(number: 2, size: expected.Count - 1);
        Assert.Equal((1, false), (last.Items.Count, last.HasMore));
    }

    [Fact]
    public async Task A_new_index_is_correct_with_older_data_and_older_programs()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SaveAsync(new OldItem("a", 1, "g", 1));
        var group = store.Query<Item>().Where(Item.By.Group == "g");

        await store.SaveAsync(new Item("a", 2, "g", 2));
        Assert.Equal([1, 2], await NumbersAsync());

        await store.SaveAsync(new OldItem("a", 3, "g", 1.5m));
        await store.DeleteAsync(OldItem.KeyOf("a", 1));
        Assert.Equal([3, 2], await NumbersAsync());

        async Task<List<int>> NumbersAsync()
        {
            var page = await group.OrderBy(Item.By.Price).PageAsync(1, 10);
            return [.. page.Items.Select(item => item.Number)];
        }
    }

    [Fact]
    public async Task An_expired_entity_disappears_from_queries()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");

        await store.SaveAsync(new Item("a", 1, "g", 1), TimeSpan.FromMilliseconds(1));
        await Eventually.HoldsAsync(async () => await store.GetAsync(Item.KeyOf("a", 1)) is null);

        Assert.Equal(0, await store.Query<Item>().Where(Item.By.Group == "g").CountAsync());
    }

    [Fact]
    public async Task Index_entries_trigger_only_functions_whose_pattern_names_the_index()
    {
        var keys = new ConcurrentBag<string>();
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless
                .AddFunction("shop/all", (KvKey key) => keys.Add($"{key}"), f => f.OnSet("{*}"))
                .AddFunction(
                    "shop/prices",
                    (KvKey key) => keys.Add("price"),
                    f => f.OnSet("~index/item_*_*/Price/{*}")
                )
        );
        var store = host.Store("shop");

        await store.SaveAsync(new Item("a", 1, "g", 1));
        await store.SetTextAsync("end", "");
        await Eventually.HoldsAsync(() => keys.Count >= 3);

        Assert.Equal(["end", "item_a_1", "price"], keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_new_index_is_built_correctly_during_concurrent_writes()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        for (var number = 0; number < 450; number++)
        {
            await store.SaveAsync(new OldItem("a", number, $"g{number % 3}", number % 5));
        }

        var building = store.BuildIndexesAsync<Item>().AsTask();
        for (var number = 0; number < 60; number++)
        {
            await store.UpdateAsync(Item.KeyOf("a", number * 7), old => old with { Price = 9 });
            await store.DeleteAsync(Item.KeyOf("a", number * 7 + 1));
        }

        await building;
        await CompareAsync(store);
        Assert.Equal(
            "Price\nColor\nGroup+Price\n=Price 0=number\n=Color 0=enum? 0.Red=0 0.Green=1\n"
                + "=Group+Price 0=text 1=number",
            await store.GetTextAsync("~index/item_*_*/.ready")
        );
    }

    private static async Task ChangeAsync(FunctionContext context)
    {
        var random = new Random(context.Key.ToString()!.GetHashCode(StringComparison.Ordinal));
        for (var step = 0; step < 3; step++)
        {
            var item = ItemOf(random);
            await context.SaveAsync(item with { Stock = 7 });
            var same = context.Query<Item>().Where(Item.By.Group == item.Group);
            if (await same.CountAsync() > 3)
            {
                var first = await same.FirstOrDefaultAsync();
                await context.DeleteAsync(Item.KeyOf(first!.Shop, first.Number));
            }
        }

        await context.SetTextAsync($"done_{context.GetKeyPart<string>("change")}", "");
    }

    private static Item ItemOf(Random random) =>
        new(
            "a",
            random.Next(12),
            random.Next(3) == 0 ? null : $"g{random.Next(3)}",
            random.Next(9)
        );

    /// <summary>Compares all index entries with those that follow from the entities.</summary>
    private static async Task CompareAsync(IKvStore store)
    {
        var expected = new List<string>();
        foreach (var entry in await AllAsync(store, "item_"))
        {
            var item = await store.GetAsync(new EntityKey<Item>(entry.Key));
            var json = Encoding.UTF8.GetString(entry.Value.Span);
            var (group, price) = (
                item!.Group is null ? "-!" : $"={item.Group}!",
                Number(item.Price)
            );
            expected.Add($"~index/item_*_*/Group+Price/{group}{price}{entry.Key} {json}");
            expected.Add($"~index/item_*_*/Price/{price}{entry.Key} {json}");
            expected.Add($"~index/item_*_*/Color/-!{entry.Key} {json}");
        }

        var indexed = await AllAsync(store, "~index/");
        Assert.Equal(
            expected.Order(StringComparer.Ordinal),
            indexed
                .Where(entry => !entry.Key.ToString().EndsWith("/.ready", StringComparison.Ordinal))
                .Select(entry => $"{entry.Key} {Encoding.UTF8.GetString(entry.Value.Span)}")
                .Order(StringComparer.Ordinal)
        );

        static string Number(decimal price) =>
            price == 0 ? "=2!" : $"=3{50 + $"{price}".Length}{$"{price}".TrimEnd('0')}!";
    }

    private static async Task<List<KvEntry>> AllAsync(IKvStore store, string prefix)
    {
        var entries = new List<KvEntry>();
        var range = KvRange.Prefix(prefix);
        while (true)
        {
            var page = await store.ScanAsync(range);
            entries.AddRange(page.Entries);
            if (page.Next is not { } next)
            {
                return entries;
            }

            range = range.ContinueAt(next);
        }
    }
}
