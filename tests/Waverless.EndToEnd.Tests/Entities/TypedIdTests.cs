using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.EndToEnd.Endpoints;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

public sealed class TypedIdTests
{
    private static readonly FirmId Firm = new(Guid.Parse("abcdef00-0000-4000-8000-000000000001"));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Ids_are_partition_keys_and_parameters_of_triggers(bool isGenerated)
    {
        await using var host = await WebHost.StartAsync(waverless =>
            _ = isGenerated
                ? waverless.AddDealFunctions()
                : waverless
                    .AddFunction(
                        "deals/add",
                        (Deal deal, FunctionContext context) =>
                            DealFunctions.AddAsync(deal, context),
                        f => f.Post().PartitionBy("firm").Writes<Deal>()
                    )
                    .AddFunction(
                        "deals/count",
                        (FirmId firm, FunctionContext context) =>
                            DealFunctions.CountAsync(firm, context),
                        f => f.Get("of/{firm}").PartitionBy("firm").Reads<Deal>()
                    )
                    .AddFunction(
                        "deals/note",
                        (FirmId? firm, DealId id, FunctionContext context) =>
                            DealFunctions.NoteAsync(firm, id, context),
                        f => f.OnSet("deal_{firm}_{id}").Writes("seen_{firm}")
                    )
        );
        var store = host.Services.GetRequiredKeyedService<IKvStore>("deals");

        var added = await host.PostAsync(
            "/deals/add",
            JsonSerializer.Serialize(new Deal(Firm, new(7), null, new("x")))
        );

        Assert.Equal($"200 {Firm.Value}", $"{added}");
        Assert.Equal($"200 {Firm} 1", $"{await host.SendAsync($"GET /deals/of/{Firm}")}");
        Assert.Equal(400, (await host.SendAsync("GET /deals/of/firm_1")).Status);
        await Eventually.HoldsAsync(async () =>
            await store.GetTextAsync($"seen_{Firm.Value}") == "7"
        );
    }

    [Fact]
    public async Task Ids_have_the_keys_and_the_order_of_their_values()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        Deal[] deals =
        [
            new(Firm, new(9), null, new("a")),
            new(Firm, new(10), new("x", "1"), new("b")),
        ];
        await store.SaveAsync(new UntypedDeal(Firm.Value, 9, null, "a"));
        await store.SaveAsync(deals[1]);
        var all = store.Query<Deal>().Where(Deal.By.Firm == Firm);

        Assert.Equal(deals, await all.Where(Deal.By.Id > new DealId(8)).AllAsync().ToListAsync());
        Assert.Equal(deals[0], await all.Where(Deal.By.Shelf == null).FirstOrDefaultAsync());
        Assert.Equal(
            deals[1],
            await all.Where(Deal.By.Shelf == deals[1].Shelf).FirstOrDefaultAsync()
        );
        Assert.Equal(
            new(Firm, new(10), new("b")),
            await store.GetAsync(ContextDeal.KeyOf(Firm, new(10)))
        );
        await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await store.SaveAsync(deals[0] with { Shelf = new("x:", "1") })
        );
    }
}

[Functions("deals", Json = typeof(DealJson))]
internal static class DealFunctions
{
    [HttpTrigger(HttpVerb.Post), PartitionBy("firm"), Writes<Deal>]
    public static async Task<string> AddAsync(Deal deal, FunctionContext context)
    {
        await context.AddAsync(deal);
        return context.PartitionKey!;
    }

    [HttpTrigger("of/{firm}", HttpVerb.Get), PartitionBy("firm"), Reads<Deal>]
    public static async Task<string> CountAsync(FirmId firm, FunctionContext context) =>
        $"{firm} {await context.Query<Deal>().OrderBy(Deal.By.Id).CountAsync()}";

    [KvTrigger("deal_{firm}_{id}"), Writes("seen_{firm}")]
    public static async Task NoteAsync(FirmId? firm, DealId id, FunctionContext context) =>
        await context.SetTextAsync($"seen_{firm?.Value}", $"{id.Number}");
}

internal readonly record struct FirmId(Guid Value)
{
    public static bool TryParse(string text, out FirmId id)
    {
        id = new(Guid.TryParse(text.Split('_')[^1], out var value) ? value : default);
        return id != default;
    }

    public override string ToString() => $"firm_{Value:N}";
}

internal abstract record NumberId<T>(T Number);

internal sealed record DealId(long Number) : NumberId<long>(Number);

internal readonly record struct ShelfId(string Row, string Place)
{
    public static bool TryParse(string text, out ShelfId id) =>
        (id = text.Split(':', 2) is [var row, var place] ? new(row, place) : default) != default;

    public override string ToString() => $"{Row}:{Place}";
}

[JsonConverter(typeof(AsText))]
internal readonly record struct AgentId(string Value)
{
    internal sealed class AsText : JsonConverter<AgentId>
    {
        public override AgentId Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => new(reader.GetString()!);

        public override void Write(
            Utf8JsonWriter writer,
            AgentId value,
            JsonSerializerOptions options
        ) => JsonSerializer.Serialize(writer, value.Value, options);
    }
}

[Entity("deal_{Firm}_{Id}", PartitionBy = nameof(Firm))]
internal sealed partial record Deal(
    FirmId Firm,
    [property: Index] DealId Id,
    [property: Index] ShelfId? Shelf,
    AgentId Agent
);

[Entity("deal_{Firm}_{Id}", PartitionBy = nameof(Firm))]
internal sealed partial record UntypedDeal(
    Guid Firm,
    [property: Index] long Id,
    string? Shelf,
    string Agent
);

[Entity("deal_{Firm}_{Id}", Json = typeof(DealJson))]
internal sealed partial record ContextDeal(FirmId Firm, DealId Id, AgentId Agent);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Deal)), JsonSerializable(typeof(ContextDeal))]
internal sealed partial class DealJson : JsonSerializerContext;
