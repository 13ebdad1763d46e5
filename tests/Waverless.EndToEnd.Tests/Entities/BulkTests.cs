using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.EndToEnd.Guides;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

/// <summary>Reads and changes of many keys.</summary>
public sealed class BulkTests
{
    /// <summary>More keys than one page or one commit of host code contains.</summary>
    private const int Many = 10_050;

    [Fact]
    public async Task Several_keys_are_read_from_one_snapshot()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/compare",
                async (FunctionContext context) =>
                {
                    var read = await context.GetManyAsync(["a", "none", "b"]);
                    return $"{read[0]?.Number == read[2]?.Number} {read[1] is null}";
                },
                f => f.Rpc().Reads("a").Reads("b").Reads("none").Commit(CommitMode.Immediate)
            )
        );
        var store = host.Store("shop");
        await WriteAsync();
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                await WriteAsync();
            }
        });

        for (var round = 0; round < 200; round++)
        {
            var read = await store.GetManyAsync(["b", "none", "a"]);
            Assert.Equal(["b", null, "a"], read.Select(entry => entry?.Key.ToString()));
            Assert.Equal(read[0]!.Value.Number, read[2]!.Value.Number);
            Assert.Equal("True True", await CallAsync(host, "shop/compare"));
        }

        await stop.CancelAsync();
        await writing;

        async Task WriteAsync() =>
            Assert.True(
                (await store.CommitAsync(new KvBatch().Set("a", "1"u8).Set("b", "1"u8))).IsCommitted
            );
    }

    [Fact]
    public async Task Values_are_written_with_a_lifetime_and_read_together()
    {
        var type = BulkJson.Default.Price;
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/write",
                async (FunctionContext context) =>
                {
                    var hour = TimeSpan.FromHours(1);
                    await context.SetJsonAsync("price_3", new Price(3), type, hour);
                    await context.SetTextAsync("price_4", """{"amount":4}""", hour);
                    var prices = await context.GetManyJsonAsync(["price_3", "price_5"], type);
                    return $"{prices[0]?.Amount} {prices[1] is null}";
                },
                f => f.Rpc().Reads("price_{}").Writes("price_{}")
            )
        );
        var store = host.Store("shop");
        var lifetime = TimeSpan.FromMinutes(1);
        await store.SetJsonAsync("price_1", new Price(1), type, lifetime);
        await store.SetTextAsync("price_2", """{"amount":2}""", lifetime);
        Assert.Equal("3 True", await CallAsync(host, "shop/write"));

        KvKey[] keys = ["price_1", "price_2", "price_3", "price_4", "price_5"];
        var prices = await store.GetManyJsonAsync(keys, type);
        Assert.Equal([1, 2, 3, 4, null], prices.Select(price => price?.Amount));
        var entries = await store.GetManyAsync(keys[..4]);
        Assert.All(entries, entry => Assert.True(entry!.Value.DeadlineMs > 0));
    }

    [Fact]
    public async Task Deleting_a_large_range_removes_every_key_and_triggers_functions()
    {
        var deleted = 0;
        var mayRun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "shop/count",
                    async (KvKey key) =>
                    {
                        await mayRun.Task;
                        Interlocked.Increment(ref deleted);
                    },
                    f => f.OnDelete("order/{}")
                )
                // The second commit has to wait for the functions that the first one has started.
                .Configure(options => options.BacklogMax = 500)
        );
        var store = host.Store("shop");
        await FillAsync(store, "order/", 2_500);
        await store.SetTextAsync("other", "stays");

        var deleting = store.DeleteRangeAsync(KvRange.Prefix("order/")).AsTask();
        while ((await store.ScanAsync(KvRange.Prefix("order/"))).Entries.Count == 2_500)
        {
            await Task.Yield();
        }

        Assert.False(deleting.IsCompleted);
        mayRun.SetResult();
        Assert.Equal(2_500, await deleting);
        Assert.Equal(
            "other",
            Assert
                .Single((await store.ScanAsync(default(KvRange) with { Limit = 10 })).Entries)
                .Key.ToString()
        );
        while (Volatile.Read(ref deleted) < 2_500)
        {
            await Task.Yield();
        }

        Assert.Equal(0, await store.DeleteRangeAsync(KvRange.Prefix("order/")));
    }

    [Theory]
    [InlineData(CommitMode.Atomic)]
    [InlineData(CommitMode.Immediate)]
    public async Task A_function_deletes_a_range_of_many_pages(CommitMode mode)
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/delete",
                async (FunctionContext context) =>
                    $"{await context.DeleteRangeAsync(KvRange.Prefix("order/"))}",
                f => f.Rpc().Reads("order/{}").Deletes("order/{}").Commit(mode)
            )
        );
        var store = host.Store("shop");
        await FillAsync(store, "order/", Many);

        Assert.Equal($"{Many}", await CallAsync(host, "shop/delete"));
        Assert.Empty((await store.ScanAsync(default(KvRange) with { Limit = 10 })).Entries);
    }

    private static async Task FillAsync(IKvStore store, string prefix, int count)
    {
        await store.CommitManyAsync(
            Enumerable.Range(0, count),
            (batch, number) => batch.Set($"{prefix}{number:D6}", "x"u8)
        );
        var last = await store.GetTextAsync($"{prefix}{count - 1:D6}");
        Assert.Equal("x", last);
    }

    private static async Task<string> CallAsync(GuideHost host, string function)
    {
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        var result = await invoker.InvokeAsync(new InvocationRequest(function, default));
        Assert.True(result.IsCompleted, $"{result.Status}: {result.Error}");
        return result.Text;
    }
}

internal sealed record Price(int Amount);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Price))]
internal sealed partial class BulkJson : JsonSerializerContext;
