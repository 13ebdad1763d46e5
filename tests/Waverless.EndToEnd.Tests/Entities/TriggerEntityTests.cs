using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.EndToEnd.Entities;

/// <summary>Key triggers receive the original key parts and the entity.</summary>
public sealed class TriggerEntityTests
{
    private readonly Channel<object?> _received = Channel.CreateUnbounded<object?>();

    [Fact]
    public async Task Key_parts_are_unescaped_and_other_text_is_unchanged()
    {
        await using var host = await StartAsync(
            (string shop, int number) => Receive((shop, number)),
            f => f.OnSet("item_{shop}_{number}")
        );

        // The first entity creates indexes, after which plain writes of such keys are refused.
        foreach (var text in new[] { "--abc", "--a-41", "--a-2", "--a-5f", "---FF" })
        {
            await host.Store("shop").SetTextAsync($"item_{text}_1", "");
            Assert.Equal((text, 1), await NextAsync());
        }

        foreach (var shop in new[] { "acme_eu", "", "--a", "a-b", "Zoë 😀/%41" })
        {
            await host.Store("shop").SaveAsync(new Item(shop, -1, null, 0));
            Assert.Equal((shop, -1), await NextAsync());
        }
    }

    [Fact]
    public async Task A_key_part_that_was_hashed_is_read_from_the_entity()
    {
        await using var host = await StartAsync(
            (string shop) => Receive(shop),
            f => f.OnSet("item_{shop}_{}")
        );

        await host.Store("shop").SaveAsync(new Item(new string('x', 81), 1, null, 0));

        Assert.Equal(new string('x', 81), await NextAsync());
    }

    [Fact]
    public async Task A_lambda_receives_the_migrated_entity_or_null()
    {
        await using var host = await StartAsync(
            (Fare? fare) => Receive(fare),
            f => f.OnSet("fare_{}").OnDelete("fare_{}")
        );

        await host.Store("shop").SaveAsync(new OldFare(1, "a", 2, "x"));
        Assert.Equal(new Fare(1, "a", 200, "x"), await NextAsync());
        await host.Store("shop").DeleteAsync(Fare.KeyOf(1));
        Assert.Null(await NextAsync());
    }

    [Fact]
    public async Task A_function_is_not_called_for_a_missing_entity_or_another_type()
    {
        await using var host = await StartAsync(
            (Hall hall) => Receive(hall),
            f => f.OnSet("hall-{}").Concurrency(1)
        );
        var store = host.Store("shop");

        await store.SetTextAsync("hall-count", "1");
        await store.CommitAsync(new KvBatch().Set("hall-a", """{"name":"a"}"""u8).Delete("hall-a"));
        await store.SaveAsync(new Hall("b", 2));

        Assert.Equal(new Hall("b", 2), await NextAsync());
    }

    [Fact]
    public async Task With_ValueAtEvent_a_function_receives_the_deleted_entity()
    {
        await using var host = await StartAsync(
            (Fare fare) => Receive(fare),
            f => f.OnDelete("fare_{}").ValueAtEvent()
        );

        await host.Store("shop").SaveAsync(new OldFare(1, "a", 2, "x"));
        await host.Store("shop").DeleteAsync(Fare.KeyOf(1));

        Assert.Equal(new Fare(1, "a", 200, "x"), await NextAsync());
    }

    [Fact]
    public async Task A_function_receives_the_entity_of_another_app()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless
                .AddFunction("rail/ping", () => "")
                .Share("rail", "fare_{}", with: "shop", KeyOperations.Get)
                .AddFunction(
                    "shop/changed",
                    (Fare fare) => Receive(fare),
                    f => f.OnSet("@rail/fare_{}")
                )
        );

        await host.Store("rail").SaveAsync(new Fare(1, "a", 2, "x"));

        Assert.Equal(new Fare(1, "a", 2, "x"), await NextAsync());
    }

    [Fact]
    public async Task Generated_functions_receive_key_parts_and_entities()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFareFunctions()
        );
        var store = host.Store("fares");

        await store.SaveAsync(new OldFare(1, "a", 2, "x"));
        await store.SaveAsync(new Hall("a b", 3));
        await store.DeleteAsync(Hall.KeyOf("a b"));

        Assert.Equal("200", await host.TextAsync("fares", "price_1"));
        Assert.Equal("a b True", await host.TextAsync("fares", "closed"));
    }

    [Theory]
    [InlineData("delete", "make the parameter nullable")]
    [InlineData("batch", "a batch has several keys")]
    [InlineData("pattern", "'seat_{}' matches none of its keys")]
    [InlineData("timer", "key triggers only")]
    public async Task A_function_that_cannot_receive_its_entity_is_rejected(
        string fault,
        string reason
    )
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(() =>
            StartAsync(
                (Fare fare) => Receive(fare),
                f =>
                    _ = fault switch
                    {
                        "delete" => f.OnDelete("fare_{}"),
                        "batch" => f.OnSet("fare_{}").Batch(2, TimeSpan.Zero),
                        "pattern" => f.OnSet("seat_{}"),
                        _ => f.OnSet("fare_{}").Timer("1h"),
                    }
            )
        );

        Assert.Contains(reason, failure.Message);
    }

    private static Task<GuideHost> StartAsync(Delegate code, Action<FunctionBuilder> configure) =>
        GuideHost.StartAsync(waverless => waverless.AddFunction("shop/changed", code, configure));

    private void Receive(object? value) => _received.Writer.TryWrite(value);

    private ValueTask<object?> NextAsync() => _received.Reader.ReadAsync();
}

[Functions("fares")]
internal static class FareFunctions
{
    [KvTrigger("fare_{id}"), Writes("price_{}")]
    public static async Task PriceAsync(int id, Fare fare, FunctionContext context) =>
        await context.SetTextAsync($"price_{id}", $"{fare.Price}");

    [KvTrigger("hall-{name}", On = KeyTriggerKind.Delete), Writes("closed")]
    public static async Task CloseAsync(string name, Hall? hall, FunctionContext context) =>
        await context.SetTextAsync("closed", $"{name} {hall is null}");
}
