using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Tenancy;
using Waverless.Testing;

namespace Waverless.Storage.Postgres.Exports;

[Entity("fee_{Id}")]
public sealed partial record Fee(string Id, string Payer, decimal Net, string? Note, int Count = 0);

[Entity("cart_{Id}", Json = typeof(CartJson))]
public sealed partial record Cart(int Id, List<CartLine> Lines);

public sealed record CartLine(string Item, decimal Price);

[Entity("rate_{Id}")]
public sealed partial record RateV1(int Id, int Percent);

[Entity("rate_{Id}")]
public sealed partial record Rate(int Id, int Permille)
{
    public static EntityMigration<Rate> Migration { get; } =
        EntityMigration.From((RateV1 old) => new Rate(old.Id, 10 * old.Percent));
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Cart))]
internal sealed partial class CartJson : JsonSerializerContext;

public sealed class ImportedEntityTests
{
    [Theory]
    [InlineData("fee_a", "{'id':'a','payer':'p','net_amount':9}", "'net_amount' is unknown")]
    [InlineData("fee_a", "{'id':'a','payer':'p'}", "'net' is missing")]
    [InlineData("fee_a", "{'id':'a','net':9}", "'payer' is missing")]
    [InlineData("fee_a", "{'id':'a','payer':null,'net':9}", "'payer' is null")]
    [InlineData("fee_a", "{'id':'a','payer':'p','net':9,'Net':0}", "'Net' is given twice")]
    [InlineData("fee_a@b", "{'id':'a@b','payer':'p','net':9}", "expected 'fee_--a-40b'")]
    [InlineData("Fee-a", "{'id':'a','payer':'p','net':9}", "expected 'fee_a'")]
    [InlineData("fee_a-1", "{'id':'a-2','payer':'p','net':9}", "expected 'fee_a-2'")]
    [InlineData("cart_1", "{'id':1,'lines':[{'item':'i','cost':9}]}", "'lines[0].cost' is unknown")]
    [InlineData("cart_1", "{'id':1,'lines':[{'item':'i'}]}", "'lines[0].price' is missing")]
    [InlineData("rate_1", "{'id':1,'permille':9}", "\"~version\":2")]
    [ExpectsLog(LogId.ImportMismatches)]
    public async Task A_mismatch_is_refused_unless_the_file_is_an_export(
        string key,
        string json,
        string reason
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(w => Add(w));
        var (desk, file) = (new BusyTenants(host.Services), FileOf(key, json));

        var error = await Assert.ThrowsAsync<InvalidDataException>(() =>
            desk.ImportAsync("acme", file)
        );
        var done = await desk.ImportAsync(
            "acme",
            file.Insert(1, "\"created\":\"2026-01-01T00:00Z\",")
        );

        Assert.Contains("Line 2: ", error.Message);
        Assert.Contains(reason, error.Message);
        Assert.Equal(1, done.Keys);
    }

    [Theory]
    [InlineData("fee_a", "{'Id':'a','Payer':'p','Net':0}")]
    [InlineData("fee_a_draft", "{'id':'a','payer':'p','net':9}")]
    [InlineData("fee_a_total", "{'total':9}")]
    [InlineData("cart_1", "{'id':1,'lines':[{'item':'i','price':9}]}")]
    [InlineData("rate_1", "{'id':1,'percent':9}")]
    [InlineData("rate_1", "{'~version':2,'id':1,'permille':9}")]
    public async Task A_line_that_is_read_as_written_is_imported(string key, string json)
    {
        await using var host = await WaverlessTestHost.StartAsync(w => Add(w));

        Assert.Equal(
            1,
            (await new BusyTenants(host.Services).ImportAsync("acme", FileOf(key, json))).Keys
        );
    }

    [Fact]
    public async Task A_tenant_at_its_quota_imports_its_own_export()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            Add(w).UseTenants(tenants => tenants.Quota(keys: 4))
        );
        var (desk, count) = (new BusyTenants(host.Services), 0);
        using var scope = TenantScope.Begin("acme");
        while (
            await Record.ExceptionAsync(async () =>
                await desk.Store.SaveAsync(new Fee($"{count}", "", 1, null))
            )
                is null
        )
        {
            count++;
        }

        await desk.ImportAsync("acme", await desk.ExportAsync("acme"), new() { Replace = true });

        Assert.Equal(count, await desk.Store.Query<Fee>().CountAsync());
    }

    private static string FileOf(string key, string json) =>
        ImportFormatTests.FileOf($"{{'type':'key','app':'desk','key':'{key}','json':{json}}}");

    private static IWaverlessBuilder Add(IWaverlessBuilder waverless) =>
        waverless
            .UseTenants(_ => { })
            .ConfigureApp("desk", app => app.Partitions(1))
            .AddFunction(
                "desk/edit",
                () => 1,
                f => f.Rpc().Writes<Fee>().Writes<Cart>().Writes<Rate>().Writes("fee_{}_draft")
            );
}
