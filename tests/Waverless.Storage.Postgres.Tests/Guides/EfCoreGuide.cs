using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Storage.Postgres.EntityFramework;

namespace Waverless.Storage.Postgres.Guides;

/// <summary>The code of docs/guides/ef-core.md.</summary>
public sealed class EfCoreGuide
{
    [FullRunFact]
    [ExpectsLog(LogId.FunctionThrew, EfLogId.SaveFailed, EfLogId.CommandFailed)]
    public async Task A_function_commits_its_entities_and_messages_together()
    {
        var connectionString = SharedServer.NewSchema();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWaverlessDbContext<ShopDb>(options =>
            options.UseNpgsql(connectionString)
        );
        builder.Services.AddWaverless(waverless =>
            waverless.UsePostgres(connectionString).AddGeneratedFunctions()
        );
        var confirmed = new TaskCompletionSource<string>();
        builder.Services.AddWaverless(waverless =>
            waverless.AddFunction(
                "mail/confirm",
                (Order order) => confirmed.TrySetResult(order.Item),
                f => f.OnMessage()
            )
        );
        using var host = builder.Build();
        await host.StartAsync();
        await SqlDatabase.RunAsync(connectionString, SqlDatabase.Tables);
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        var request = new InvocationRequest("shop/order", SqlDatabase.Json(new Order(1, "tea")));

        Assert.True((await invoker.InvokeAsync(request)).IsCompleted);
        var twice = await invoker.InvokeAsync(request);

        Assert.Equal(InvocationStatus.Failed, twice.Status);
        Assert.Contains("orders_pkey", twice.Error);
        Assert.Equal("tea", await confirmed.Task);
        Assert.Equal(1, await SqlDatabase.CountAsync(connectionString, "orders"));
        await host.StopAsync();
    }

    [Fact]
    public async Task Enums_and_json_work_in_functions_and_outside()
    {
        // The type has no schema in the example, so its name must be unique in the database.
        var shared = SharedServer.NewSchema();
        await SqlDatabase.RunAsync(shared, "CREATE DATABASE parcels");
        var connectionString = new NpgsqlConnectionStringBuilder(shared)
        {
            Database = "parcels",
            SearchPath = null,
        }.ConnectionString;
        await SqlDatabase.RunAsync(connectionString, ParcelDb.Tables);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_ =>
        {
            var source = new NpgsqlDataSourceBuilder(connectionString);
            source.MapEnum<Weight>("weight");
            source.EnableDynamicJson();
            return source.Build();
        });
        builder.Services.AddWaverless(waverless => waverless.UsePostgres());
        builder.Services.AddWaverlessDbContext<ParcelDb>(options =>
            options.UseNpgsql(npgsql => npgsql.MapEnum<Weight>("weight"))
        );
        var parcel = new Parcel(1, Weight.Heavy, new Label("Oslo", 3));
        builder.Services.AddWaverless(waverless =>
            waverless.AddFunction(
                "shop/send",
                async (ParcelDb db) =>
                {
                    db.Parcels.Add(parcel);
                    await db.SaveChangesAsync();
                    Assert.Equal(
                        parcel,
                        await db
                            .Parcels.AsNoTracking()
                            .SingleAsync(one => one.Weight == Weight.Heavy)
                    );
                    Assert.Equal(0, await SqlDatabase.CountAsync(connectionString, "\"Parcels\""));
                }
            )
        );
        using var host = builder.Build();
        await host.StartAsync();

        var result = await host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("shop/send", SqlDatabase.Json(0)));

        Assert.True(result.IsCompleted, result.Error);
        await using (
            var db = await host
                .Services.GetRequiredService<IDbContextFactory<ParcelDb>>()
                .CreateDbContextAsync()
        )
        {
            Assert.Equal(parcel, await db.Parcels.SingleAsync());
        }

        await host.StopAsync();
    }
}

internal sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.Entity<Order>(order =>
        {
            order.ToTable("orders");
            order.Property(o => o.Id).HasColumnName("id").ValueGeneratedNever();
            order.Property(o => o.Item).HasColumnName("item");
        });
}

[Functions("shop", Json = typeof(ShopJson))]
internal sealed class OrderFunctions(ShopDb db)
{
    [HttpTrigger(HttpVerb.Post), Sends("mail/confirm")]
    public async Task OrderAsync(Order order, FunctionContext context)
    {
        db.Orders.Add(order);
        await db.SaveChangesAsync();
        await context.EnqueueJsonAsync("mail/confirm", order);
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Order))]
internal sealed partial class ShopJson : JsonSerializerContext;

/// <summary>Replaces the generated method, which would add the functions of other tests.</summary>
file static class GuideProject
{
    public static Hosting.IWaverlessBuilder AddGeneratedFunctions(
        this Hosting.IWaverlessBuilder waverless
    ) => waverless.AddOrderFunctions();
}
