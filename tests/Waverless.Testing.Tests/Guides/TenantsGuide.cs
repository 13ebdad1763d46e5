using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Testing.Guides;

/// <summary>The code of docs/guides/tenants.md.</summary>
public sealed class TenantsGuide
{
    [Fact]
    public async Task A_timer_charges_each_tenant_the_shared_price()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.UseTenants(tenants => tenants.FromClaim("tid"));
            waverless.UseTenants(tenants => tenants.Share("billing", "price_{}"));
            waverless.AddBillingFunctions();
        });
        var store = host.Store("billing");
        using (TenantScope.Begin("acme"))
        {
            await store.SetTextAsync("plan", "gold");
        }

        await store.EnqueueTextAsync("reprice", "49");
        await host.AdvanceAsync(TimeSpan.FromDays(1));

        using var scope = TenantScope.Begin("acme");
        Assert.Equal("49", await store.GetTextAsync("due"));
    }
}

[Functions("billing")]
internal static class BillingFunctions
{
    [QueueTrigger, AcrossTenants, Writes("price_{}")]
    public static async Task Reprice(string price, FunctionContext context) =>
        await context.SetTextAsync("price_gold", price);

    [Timer("0 3 * * *"), EachTenant, Reads("plan", "price_{}"), Writes("due")]
    public static async Task Charge(FunctionContext context)
    {
        var plan = await context.GetTextAsync("plan") ?? "free";
        await context.SetTextAsync("due", await context.GetTextAsync($"price_{plan}") ?? "0");
    }
}
