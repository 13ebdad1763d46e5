using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Tenancy;
using static Waverless.Testing.Tenancy.TenantWorkTests;

namespace Waverless.Testing.Tenancy;

public sealed class TenantDeclarationTests
{
    [Theory]
    [InlineData("Add [EachTenant]")]
    [InlineData("has no timer")]
    [InlineData("has no tenants")]
    [InlineData("has no partition key")]
    [InlineData("ICurrentTenant")]
    [InlineData("already comes from")]
    public Task Contradicting_declarations_stop_the_start(string error) =>
        RefusedAsync(
            error,
            () =>
                StartAsync(w =>
                    _ = error switch
                    {
                        "Add [EachTenant]" => w.AddFunction(
                            "crm/f",
                            () => { },
                            f => f.Timer(FunctionTimer.Every(TimeSpan.FromHours(1)))
                        ),
                        "has no timer" => w.AddFunction("crm/f", () => { }, f => f.EachTenant()),
                        "has no tenants" => w.UseTenants(tenants => tenants.Except("crm"))
                            .AddFunction("crm/f", () => { }, f => f.AcrossTenants()),
                        "has no partition key" => w.AddFunction(
                            "crm/f",
                            (Note note) => note,
                            f => f.Rpc().AcrossTenants().PartitionBy("tenant")
                        ),
                        "ICurrentTenant" => (object)
                            w
                                .Services.AddScoped(_ => new Note(null))
                                .AddWaverless(more =>
                                    more.CarryScoped<Note>(
                                        "tenant",
                                        note => note.Tenant,
                                        (_, _) => { }
                                    )
                                ),
                        _ => w.UseTenants(tenants => tenants.FromHeader("Tenant")),
                    }
                )
        );

    [FullRunFact]
    public async Task An_idempotency_key_from_before_tenants_stays_valid()
    {
        var (folder, runs) = (Directory.CreateTempSubdirectory(), 0);
        try
        {
            await CallAsync("a", usesTenants: false);
            await CallAsync("a", usesTenants: true);
            Assert.Equal(1, runs);
            await CallAsync("b", usesTenants: true);
            Assert.Equal(2, runs);
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        async Task CallAsync(string tenant, bool usesTenants)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Configuration["Waverless:DataFolder"] = folder.FullName;
            builder.Services.AddWaverless(w =>
                (usesTenants ? w.UseTenants(_ => { }) : w).AddFunction(
                    "crm/f",
                    (Note _) => ++runs,
                    f => f.Rpc().PartitionBy("tenant")
                )
            );
            using var host = builder.Build();
            await host.StartAsync();
            var result = await host
                .Services.GetRequiredService<IFunctionInvoker>()
                .InvokeAsync(
                    new("crm/f", Payload.FromText("{}"))
                    {
                        PartitionKey = tenant,
                        IdempotencyKey = "1",
                    }
                );
            await host.StopAsync();
            Assert.True(result.IsCompleted, result.Error);
        }
    }

    private static Task<WaverlessTestHost> StartAsync(Action<IWaverlessBuilder> configure) =>
        WaverlessTestHost.StartAsync(w =>
            configure(w.UseTenants(tenants => tenants.FromClaim("tid")))
        );
}
