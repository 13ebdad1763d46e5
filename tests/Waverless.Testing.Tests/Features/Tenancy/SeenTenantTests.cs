using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Testing.Tenancy;

/// <summary>A timer for each tenant also reaches the tenants that have no keys.</summary>
public sealed class SeenTenantTests
{
    private static readonly string[] Kinds = ["call", "job", "key", "message"];

    [Fact]
    public async Task A_tenant_is_reached_from_its_first_work_until_its_erasure()
    {
        List<string> billed = [];
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseTenants(tenants => tenants.FromClaim("tid"))
                .AddFunction("saas/rows", () => { }, f => f.OnMessage().Post())
                .AddFunction(
                    "saas/missing",
                    () => FunctionResponse.Problem(404, "unknown"),
                    f => f.Post()
                )
                .AddFunction(
                    "bills/charge",
                    (ICurrentTenant tenant) =>
                    {
                        lock (billed)
                        {
                            billed.Add(tenant.Id);
                        }
                    },
                    f => f.Timer("0 3 * * *").EachTenant()
                )
        );
        foreach (var kind in Kinds)
        {
            await WorkAsync(host, kind);
        }

        using (TenantScope.Begin("mistyped"))
        {
            await Record.ExceptionAsync(async () => await host.Invoke("saas/missing"));
        }

        Assert.Equal(Kinds, await BillAsync());

        using (TenantScope.BeginAcross())
        {
            var tenants = host.Services.GetRequiredService<ITenants>();
            Assert.Equal(Kinds, await tenants.ListAsync());
            await tenants.EraseAsync("call");
        }

        Assert.Equal(Kinds[1..], await BillAsync());

        await WorkAsync(host, "call");
        Assert.Equal(Kinds, await BillAsync());

        async Task<string[]> BillAsync()
        {
            billed.Clear();
            await host.AdvanceAsync(TimeSpan.FromDays(1));
            return [.. billed.Order(StringComparer.Ordinal)];
        }
    }

    private static async Task WorkAsync(WaverlessTestHost host, string kind)
    {
        using var scope = TenantScope.Begin(kind);
        switch (kind)
        {
            case "call":
                await host.Invoke("saas/rows");
                break;
            case "job":
                await host.Services.GetRequiredService<IJobs>().EnqueueAsync("saas/rows");
                break;
            case "key":
                await host.Store("saas").SetTextAsync("plan", "gold");
                break;
            default:
                await host.Store("saas").EnqueueTextAsync("rows", "");
                break;
        }
    }
}
