using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Jobs;
using Waverless.Storage.Postgres.EntityFramework;
using Waverless.Testing;

namespace Waverless.Storage.Postgres.Guides;

/// <summary>The code with SQL of docs/guides/services.md and docs/guides/testing.md.</summary>
public sealed class OutboxGuide
{
    [Fact]
    public async Task Host_code_enqueues_jobs_in_its_own_transactions()
    {
        using var shop = new Shop();
        await using var host = await shop.StartAsync(w => w.Services.AddScoped<Checkout>());
        await using var scope = host.Services.CreateAsyncScope();
        var jobs = host.Services.GetRequiredService<IJobs>();
        await using var connection = new NpgsqlConnection(shop.Database);
        await connection.OpenAsync();

        var id = await scope
            .ServiceProvider.GetRequiredService<Checkout>()
            .PlaceAsync(new(1, "tea"));
        Assert.Equal(JobState.Succeeded, (await jobs.WaitAsync(id))!.State);
        await using var transaction = await connection.BeginTransactionAsync();
        await jobs.InTransaction(transaction).EnqueueJsonAsync("shop/mail", 2);
        await transaction.CommitAsync();

        await host.RunUntilIdleAsync();
        Assert.Equal("1|1 2", await shop.ReadAsync());
    }

    [Fact]
    public async Task The_test_host_runs_SQL_in_a_test_database()
    {
        var (_, testDatabase) = await SharedServer.NewDatabaseAsync();
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.UsePostgres(testDatabase);
            waverless.Services.AddWaverlessDbContext<ShopDb>(options =>
                options.UseNpgsql(testDatabase)
            );
            waverless.AddFunction(
                "shop/order",
                (Order order, ShopDb db) => db.Add(order).Context.SaveChangesAsync()
            );
        });
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<ShopDb>();
        await shop.Database.EnsureCreatedAsync();

        await host.Invoke("shop/order", new Order(1, "tea"));

        Assert.Equal(1, await shop.Orders.CountAsync());
    }

    internal sealed class Checkout(ShopDb db, IJobs jobs)
    {
        public async Task<string> PlaceAsync(Order order)
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            db.Orders.Add(order);
            await db.SaveChangesAsync();
            var id = await jobs.EnqueueJsonAsync("shop/mail", order.Id);
            await transaction.CommitAsync();
            return id;
        }
    }
}
