using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.OutboxNode;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>Functions that catch the failure of a save for which EF Core has set no savepoint.</summary>
[ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
public sealed class PartialSaveTests(Databases databases)
{
    private const string Refusal = "failed without a savepoint";

    public static TheoryData<string> All => HostSendTests.All;

    [Theory, MemberData(nameof(All))]
    public async Task A_run_commits_only_if_no_part_of_a_failed_save_can_remain(string provider)
    {
        await using var shop = await StartAsync(databases, provider, AddFunction);
        await shop.Db.WriteAsync("first");

        foreach (var how in new[] { "none", "later savepoint", "released savepoint" })
        {
            Assert.Contains(Refusal, await shop.RunAsync("f", how), StringComparison.Ordinal);
        }

        string[] safe = ["automatic savepoint", "earlier savepoint", "one row"];
        foreach (var how in safe)
        {
            Assert.Null(await shop.RunAsync("f", how));
        }

        await shop.Database.ExpectAsync(["first", .. safe]);
    }

    [Fact]
    [ExpectsLog(FunctionRowTests.CommandFailed, FunctionRowTests.SaveFailed)]
    public async Task A_job_that_continues_after_a_rejected_row_is_not_retried()
    {
        var runs = 0;
        await using var shop = await StartAsync(
            databases,
            "sqlite",
            waverless => waverless.AddFunction("shop/f", SaveTwiceAsync, f => f.OnMessage())
        );
        await shop.Db.WriteAsync("first");

        Assert.Contains(Refusal, await shop.RunAsync("f"), StringComparison.Ordinal);

        Assert.Equal(1, runs);
        await shop.Database.ExpectAsync("first");

        async Task SaveTwiceAsync(string _, ShopDb db)
        {
            runs++;
            db.Database.AutoSavepointsEnabled = false;
            db.AddRange(new Note("half") { Id = -1 }, new Note("duplicate") { Id = 1 });
            await Assert.ThrowsAsync<DbUpdateException>(() => db.SaveChangesAsync());
            db.ChangeTracker.Clear();
        }
    }

    [Fact]
    public async Task A_provider_without_savepoints_is_reported_and_commits_no_part_of_a_save()
    {
        bool? hasSavepoints = null;
        await using var shop = await StartAsync(
            databases,
            "sqlite",
            waverless =>
                waverless
                    .AddFunction(
                        "shop/f",
                        (ShopDb db) =>
                        {
                            hasSavepoints = db.Database.CurrentTransaction!.SupportsSavepoints;
                            return SaveAsync("automatic savepoint", db);
                        },
                        f => f.OnMessage().Retry(attempts: 1)
                    )
                    .Services.ConfigureDbContext<ShopDb>(options =>
                        options.ReplaceService<IRelationalTransactionFactory, WithoutSavepoints>()
                    )
        );
        await shop.Db.WriteAsync("first");

        Assert.Contains(Refusal, await shop.RunAsync("f"), StringComparison.Ordinal);
        Assert.False(hasSavepoints);
        await shop.Database.ExpectAsync("first");
    }

    private static void AddFunction(Hosting.IWaverlessBuilder waverless) =>
        waverless.AddFunction(
            "shop/f",
            (string how, ShopDb db) => SaveAsync(how, db),
            f => f.OnMessage().Retry(attempts: 1)
        );

    private static async Task SaveAsync(string how, ShopDb db)
    {
        db.Database.AutoSavepointsEnabled = how == "automatic savepoint";
        if (how is "earlier savepoint" or "released savepoint")
        {
            await db.Database.CurrentTransaction!.CreateSavepointAsync("own");
        }

        if (how != "one row")
        {
            db.Update(new Note("half") { Id = 1 });
        }

        db.Update(new Note("missing") { Id = 999 });
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => db.SaveChangesAsync());
        db.ChangeTracker.Clear();
        if (how == "released savepoint")
        {
            await db.Database.CurrentTransaction!.ReleaseSavepointAsync("own");
        }

        if (how is "later savepoint" or "released savepoint")
        {
            await db.Database.CurrentTransaction!.CreateSavepointAsync("own");
        }

        if (how is "earlier savepoint" or "later savepoint" or "released savepoint")
        {
            await db.Database.CurrentTransaction!.RollbackToSavepointAsync("own");
        }

        await db.WriteAsync(how);
    }

    private sealed class WithoutSavepoints(ISqlGenerationHelper syntax)
        : IRelationalTransactionFactory
    {
        public RelationalTransaction Create(
            IRelationalConnection connection,
            System.Data.Common.DbTransaction transaction,
            Guid transactionId,
            IDiagnosticsLogger<DbLoggerCategory.Database.Transaction> logger,
            bool transactionOwned
        ) => new Plain(connection, transaction, transactionId, logger, transactionOwned, syntax);
    }

    private sealed class Plain(
        IRelationalConnection connection,
        System.Data.Common.DbTransaction transaction,
        Guid id,
        IDiagnosticsLogger<DbLoggerCategory.Database.Transaction> logger,
        bool isOwned,
        ISqlGenerationHelper syntax
    ) : RelationalTransaction(connection, transaction, id, logger, isOwned, syntax)
    {
        public override bool SupportsSavepoints => false;
    }
}
