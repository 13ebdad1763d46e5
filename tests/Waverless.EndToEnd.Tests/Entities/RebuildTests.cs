using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

/// <summary>Changed indexes are rebuilt without a call, and unchanged indexes stay in use.</summary>
public sealed class RebuildTests
{
    private const string FareState = "~index/fare_*/.ready";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_query_starts_the_rebuild_after_a_type_or_an_enum_has_changed(
        bool isInFunction
    )
    {
        const string State = "~index/parcel_*/.ready";
        await using var old = await OperatedHost.StartAsync();
        await using var host = await OperatedHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/count",
                async (FunctionContext context) =>
                    await context.Query<Parcel>().Where(Parcel.By.Weight > 1.5).CountAsync(),
                f => f.OnSet("count").Reads<Parcel>()
            )
        );
        await old.Store.SaveManyAsync([
            new OldParcel(1, 1, OldStage.Sent),
            new OldParcel(2, 2, OldStage.Packed),
        ]);
        await old.CopyToAsync(host);
        var packed = host.Store.Query<Parcel>().Where(Parcel.By.Stage == Stage.Packed);

        if (isInFunction)
        {
            await host.Store.SetTextAsync("count", "");
        }
        else
        {
            Assert.Equal(2, (await packed.FirstOrDefaultAsync())?.Id);
        }

        await host.WaitForStateAsync(State, "=Weight 0=Double");
        await host.WaitForStateAsync(State, "Weight");
        Assert.Equal(
            ["~index/parcel_*/Stage/=3511!parcel_2", "~index/parcel_*/Stage/=3512!parcel_1"],
            await host.KeysAsync("~index/parcel_*/Stage/")
        );
        Assert.Empty(await host.CheckAsync());
    }

    [Fact]
    public async Task A_query_starts_the_rebuild_of_an_index_from_another_time_zone()
    {
        const string Json = """{"id":1,"at":"2026-03-01T09:07:00+09:07"}""";
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SetTextAsync("scan_1", Json);
        await host.Store.SetTextAsync("~index/scan_*/At/=2026-03-01T09:07:00!scan_1", Json);
        await host.Store.SetTextAsync("~index/scan_*/.ready", "At");

        Assert.Equal(1, await host.Store.Query<Scan>().OrderBy(Scan.By.At).CountAsync());

        await host.WaitForStateAsync("~index/scan_*/.ready", "=At 0=DateTime");
        await host.WaitForStateAsync("~index/scan_*/.ready", "At");
        Assert.Equal(
            ["~index/scan_*/At/=2026-03-01T00:00:00!scan_1"],
            await host.KeysAsync("~index/scan_*/At/")
        );
    }

    [Fact]
    public async Task A_migration_keeps_the_indexes_of_copied_properties_and_replaces_the_others()
    {
        await using var host = await OperatedHost.StartAsync();
        var store = host.Store;
        await store.SaveManyAsync(
            Enumerable.Range(0, 20).Select(id => new OldFare(id, $"z{id}", id, "x"))
        );
        await store.SaveAsync(new Fare(20, "z20", 2_000, "x"));

        // This value fails a query that reads all entities.
        await host.DamageAsync("fare_99", "{");
        Assert.Equal(
            new Fare(3, "z3", 300, "x"),
            await store.Query<Fare>().Where(Fare.By.Zone == "z3").FirstOrDefaultAsync()
        );
        await host.DamageAsync("fare_99", null);

        var byPrice = store.Query<Fare>().Where(Fare.By.Price >= 1_900);
        Assert.Equal(2, await byPrice.CountAsync());
        await host.WaitForStateAsync(FareState, "Price.2");
        Assert.Equal(2, await byPrice.CountAsync());
        Assert.DoesNotContain("~version", await store.GetTextAsync("fare_3"));
        Assert.Empty(await host.CheckAsync());

        await store.BuildIndexesAsync<Fare>();
        Assert.Contains("~version", await store.GetTextAsync("fare_3"));
        Assert.Empty(await host.KeysAsync("~index/fare_*/Price/"));
        Assert.Empty(await host.CheckAsync());
    }

    [Fact]
    public async Task An_index_that_an_earlier_release_named_by_version_is_replaced()
    {
        const string Json = """{"~version":2,"id":1,"zone":"a","price":1}""";
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SetTextAsync("fare_1", Json);
        await host.Store.SetTextAsync("~index/fare_*/Zone/=old!fare_7", "{}");
        await host.Store.SetTextAsync("~index/fare_*/Zone.2/=a!fare_1", Json);
        await host.Store.SetTextAsync("~index/fare_*/Price.2/=3511!fare_1", Json);
        await host.Store.SetTextAsync(FareState, "Zone.2\nPrice.2\n#2");

        Assert.Equal(1, await host.Store.Query<Fare>().OrderBy(Fare.By.Zone).CountAsync());

        await host.WaitForStateAsync(FareState, "Zone");
        Assert.Equal(["~index/fare_*/Zone/=a!fare_1"], await host.KeysAsync("~index/fare_*/Zone"));
        Assert.Empty(await host.CheckAsync());
    }

    [Fact]
    public async Task A_loop_continues_when_its_index_is_discarded()
    {
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SaveManyAsync(
            Enumerable.Range(0, 1_010).Select(id => new Hall($"h{id}", id))
        );
        var sizes = new List<int>();

        await foreach (var hall in host.Store.Query<Hall>().OrderBy(Hall.By.Size).AllAsync())
        {
            sizes.Add(hall.Size);
            if (sizes.Count == 1)
            {
                await host.Store.SetTextAsync("~index/hall-*/.ready", "");
                await host.Store.DeleteRangeAsync(KvRange.Prefix("~index/hall-*/Size/"));
            }
        }

        Assert.Equal(Enumerable.Range(0, 1_010), sizes);
    }
}

[Entity("fare_{Id}")]
internal sealed partial record OldFare(
    int Id,
    [property: Index] string Zone,
    [property: Index] int Price,
    string? Text
);

[Entity("fare_{Id}")]
internal sealed partial record Fare(
    int Id,
    [property: Index] string Zone,
    [property: Index] int Price,
    string? Note
)
{
    public static EntityMigration<Fare> Migration { get; } =
        EntityMigration.From(
            (OldFare old) => new Fare(old.Id, old.Zone, old.Price * 100, old.Text)
        );
}
