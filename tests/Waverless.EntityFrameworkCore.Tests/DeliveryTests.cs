using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Jobs;
using Waverless.OutboxNode;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>Rows that outlive the host that has sent them.</summary>
public sealed class DeliveryTests(Databases databases)
{
    [Fact]
    public async Task A_row_of_a_lost_folder_waits_until_the_reported_statement_hands_it_over()
    {
        var database = await databases.CreateAsync("sqlite");
        await LeaveRowAsync(database, databases.NewPath(), "note");
        await using var shop = await StartAsync(database, databases.NewPath());

        var problem = await Eventually.FindAsync(() =>
            Task.FromResult(shop.Get<RowDelivery>().Problem)
        );
        Assert.Empty(await database.ReadAsync());
        await shop.Db.Database.ExecuteSqlRawAsync(problem.Split("run: ")[1], Ct);

        await database.ExpectAsync("left");
    }

    [Fact]
    public async Task A_row_of_a_missing_function_holds_back_no_other_and_runs_after_its_deployment()
    {
        var (database, folder) = (await databases.CreateAsync("sqlite"), databases.NewPath());
        var id = await LeaveRowAsync(database, folder, "old");
        await using (var shop = await StartAsync(database, folder))
        {
            await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
            var other = await shop.NoteAsync("other");
            await transaction.CommitAsync(Ct);

            Assert.Equal(JobState.Succeeded, (await shop.Jobs.WaitAsync(other, Ct))!.State);
            Assert.Equal(JobState.Waiting, (await shop.Jobs.FindAsync(id, Ct))!.State);
        }

        await using var again = await StartAsync(database, folder, AddOld);
        await database.ExpectAsync("other", "left");
    }

    [Fact]
    public async Task Two_deliveries_for_one_store_deliver_each_row_once()
    {
        await using var shop = await StartAsync(databases, "mariadb");
        var (database, records) = (shop.Get<OutboxDatabase>(), shop.Get<StoreRecords>());
        var cleanup = new RowCleanup(database, records);
        var second = new RowDelivery(database, records, cleanup);
        string[] texts = [.. Enumerable.Range(0, 40).Select(number => $"{number}")];
        foreach (var text in texts)
        {
            await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
            await shop.NoteAsync(text);
            await transaction.CommitAsync(Ct);
            await Task.WhenAll(
                shop.Get<RowRelay>().FlushAsync(retries: false, Ct),
                second.RunAsync(retries: true, Ct),
                cleanup.RunAsync(Ct)
            );
        }

        await shop.Database.ExpectAsync(texts);
    }

    private static void AddOld(Hosting.IWaverlessBuilder waverless) =>
        waverless.AddFunction(
            "shop/old",
            (string text, ShopDb db) => db.WriteAsync(text),
            f => f.OnMessage()
        );

    /// <summary>Commits a job after its host has stopped.</summary>
    private static async Task<string> LeaveRowAsync(
        Database database,
        string folder,
        string function
    )
    {
        await using var db = database.Open();
        await using var transaction = await db.Database.BeginTransactionAsync(Ct);
        string id;
        await using (var shop = await StartAsync(database, folder, AddOld))
        {
            id = await shop
                .Jobs.InTransaction(transaction)
                .EnqueueTextAsync($"shop/{function}", "left", null, Ct);
        }

        await transaction.CommitAsync(Ct);
        return id;
    }
}
