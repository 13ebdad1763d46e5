using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Functions;
using Waverless.Jobs;
using Waverless.OutboxNode;

namespace Waverless.EntityFrameworkCore.Guides;

public sealed class ExistingApplicationGuide(Databases databases)
{
    [Fact]
    public async Task An_order_is_confirmed_in_the_database_that_a_test_has_selected()
    {
        var database = await databases.CreateAsync("sqlite");
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddDbContext<ShopDb>(options =>
            options.UseSqlite("Data Source=missing/shop.db")
        );
        builder.Services.AddWaverlessDbContext<ShopDb>();
        builder.Services.AddWaverless(waverless => waverless.UseDbContextStorage<ShopDb>());
        builder.Services.AddWaverless(waverless => waverless.AddOrderFunctions());
        builder
            .Services.AddDbContext<ShopDb>(options => database.Connect(options))
            .RemoveAll<IHostedService>()
            .AddWaverlessIntegrationTesting();
        using var host = builder.Build();
        await using (var seeding = host.Services.CreateAsyncScope())
        {
            var jobs = seeding.ServiceProvider.GetRequiredService<IJobs>();
            await using var transaction = await seeding
                .ServiceProvider.GetRequiredService<ShopDb>()
                .Database.BeginTransactionAsync(Shop.Ct);
            var id = await jobs.EnqueueTextAsync("shop/confirm", "0", null, Shop.Ct);
            await transaction.CommitAsync(Shop.Ct);
            Assert.NotNull(await jobs.FindAsync(id, Shop.Ct));
        }

        await host.StartAsync(Shop.Ct);

        foreach (var order in new[] { new Note("first"), new Note("second") })
        {
            await host.Services.GetWaverlessTestHost().ResetAsync();
            await using var scope = host.Services.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
            await db.Notes.ExecuteDeleteAsync(Shop.Ct);
            await PlaceAsync(order, db, scope.ServiceProvider.GetRequiredService<IJobs>());
            await host.Services.GetWaverlessTestHost().RunUntilIdleAsync();

            Assert.Equal(
                [order.Text, $"Order {order.Id} is confirmed."],
                await database.ReadAsync()
            );
        }

        await host.StopAsync(Shop.Ct);
    }

    private static async Task PlaceAsync(Note order, ShopDb db, IJobs jobs)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        db.Add(order);
        await db.SaveChangesAsync();
        await jobs.EnqueueJsonAsync("shop/confirm", order.Id);
        await transaction.CommitAsync();
    }
}

[Functions("shop")]
public sealed class OrderFunctions(ShopDb db)
{
    [QueueTrigger]
    public async Task ConfirmAsync(int order)
    {
        db.Notes.Add(new($"Order {order} is confirmed."));
        await db.SaveChangesAsync();
    }
}
