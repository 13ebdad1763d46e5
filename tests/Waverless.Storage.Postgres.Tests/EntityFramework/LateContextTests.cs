using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Storage.Postgres.Guides;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>All cases again, with contexts that connect at their first use.</summary>
public sealed class LateContextTests : DbContextTests
{
    private protected override bool ConnectsLate => true;

    [Fact]
    public async Task Every_first_use_joins_the_transaction_and_no_connection_is_open_before()
    {
        await StartAsync(AddShop);
        Func<ShopDb, IServiceProvider, Task>[] uses =
        [
            (db, _) => db.Orders.CountAsync(),
            (db, _) => Task.Run(() => db.Orders.Count()),
            (db, _) => db.Orders.ExecuteDeleteAsync(),
            (db, _) => AddAsync(db, 2),
            (db, _) => Task.Run(() => db.Add(new Order(2, "tea")).Context.SaveChanges()),
            (db, _) => db.Database.ExecuteSqlRawAsync("DELETE FROM orders"),
            (db, _) => db.Database.OpenConnectionAsync(),
            (db, _) => Task.FromResult(db.Database.GetDbConnection()),
            (db, _) => Task.FromResult(db.Database.CurrentTransaction),
            async (db, _) => await (await db.Database.BeginTransactionAsync()).CommitAsync(),
            (_, services) => Task.FromResult(services.GetRequiredService<NpgsqlTransaction>()),
        ];
        Assert.Null((await RunAsync<ShopDb>(db => AddAsync(db, 1))).Error);

        foreach (var use in uses)
        {
            var go = new TaskCompletionSource();
            var running = RunAsync<IServiceProvider>(async services =>
            {
                var db = services.GetRequiredService<ShopDb>();
                var connection = db.GetService<IRelationalConnection>();
                await go.Task;
                Assert.Equal(ConnectionState.Closed, connection.DbConnection.State);
                await use(db, services);
                Assert.NotNull(connection.CurrentTransaction);
                await AddAsync(db, 3);
                throw new InvalidOperationException("undone");
            });
            go.SetResult();

            Assert.Contains("undone", (await running).Error);
            Assert.Equal("1", await IdsAsync());
        }
    }

    [Fact]
    public async Task Code_cannot_open_the_connection_past_the_transaction()
    {
        await StartAsync(AddShop);

        var result = await RunAsync<ShopDb>(db =>
            db.GetService<IRelationalConnection>().DbConnection.OpenAsync()
        );

        Assert.Contains("Do not open the function's connection", result.Error);
    }
}
