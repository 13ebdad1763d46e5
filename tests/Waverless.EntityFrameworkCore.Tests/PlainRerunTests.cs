using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.OutboxNode;
using Waverless.Runtime;
using Waverless.Workflows;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>A context that cannot join writes once, although its function or step runs again.</summary>
[ExpectsLog(Faults.Functions, FunctionRowTests.CommandFailed)]
public sealed class PlainRerunTests(Databases databases)
{
    private int _runs;

    [Theory]
    [InlineData("save", 1, true)]
    [InlineData("sql", 1, true)]
    [InlineData("commit", 1, true)]
    [InlineData("rollback first", 1, false)]
    [InlineData("if absent", 1, false)]
    [InlineData("settings", 1, false)]
    [InlineData("select and sql", 1, true)]
    [InlineData("declared", 2, false)]
    [InlineData("throw first", 2, false)]
    public async Task A_second_write_is_refused_only_in_a_rerun_after_committed_rows(
        string how,
        int rows,
        bool isRefused
    )
    {
        var database = await databases.CreateAsync("sqlite");
        await using var shop = await StartShopAsync(database);
        var workflows = shop.Get<IWorkflows>();

        var ofJob = await shop.RunAsync("f", how);
        Assert.Equal((2, rows), (_runs, (await database.ReadAsync()).Length));

        _runs = 0;
        await shop.Db.Notes.ExecuteDeleteAsync(Ct);
        var id = await workflows.StartAsync("shop/flow", how, ct: Ct);
        var ofStep = (await workflows.WaitAsync("shop/flow", id, Ct))!.Error;
        Assert.Equal((2, rows), (_runs, (await database.ReadAsync()).Length));

        var expected = isRefused ? "AddWaverlessDbContext<ShopDb>" : "^$";
        Assert.Matches(expected, ofJob ?? "");
        Assert.Matches(expected, ofStep ?? "");
    }

    [Fact]
    public async Task The_events_of_a_batch_write_once_if_a_later_event_fails()
    {
        var database = await databases.CreateAsync("sqlite");
        await using var shop = await StartShopAsync(database);

        await shop.Get<IKvStore>()
            .CommitAsync(
                new KvBatch()
                    .Enqueue("each", "a"u8)
                    .Enqueue("each", "bad"u8)
                    .Enqueue("each", "c"u8),
                Ct
            )
            .EnsureCommittedAsync(Ct);

        await database.ExpectAsync("a", "c");
    }

    private Task<Shop> StartShopAsync(Database database) =>
        StartAsync(
            database,
            databases.NewPath(),
            waverless =>
                waverless
                    .AddFunction(
                        "shop/f",
                        (string how, FunctionContext context) => WriteAsync(how, context.Services),
                        f => f.OnMessage().Reads("count").Writes("count")
                    )
                    .AddWorkflow(
                        "shop/flow",
                        (WorkflowContext flow, string how) =>
                            flow.Step("write", () => WriteAsync(how, flow.Services)),
                        f => f.Reads("count").Writes("count")
                    )
                    .AddFunction(
                        "shop/each",
                        (string text, ShopDb db) =>
                            text == "bad" ? throw new IOException("planned") : db.WriteAsync(text),
                        f =>
                            f.OnMessage().Batch(3, TimeSpan.FromMilliseconds(50)).Retry(attempts: 1)
                    ),
            services => services.AddDbContextFactory<ShopDb>(options => database.Connect(options)),
            hasOutbox: false
        );

    /// <summary>Writes a row. The first run has a conflict or throws.</summary>
    private async Task WriteAsync(string how, IServiceProvider services)
    {
        var isFirst = ++_runs == 1;
        var store = services.GetRequiredService<IKvStore>();
        var factory = services.GetRequiredService<IDbContextFactory<ShopDb>>();
        await store.SetTextAsync("count", await store.GetTextAsync("count") + "x");
        await using var db = await (
            how == "declared" ? factory.OutsideTransaction() : factory
        ).CreateDbContextAsync();
        if (how == "sql")
        {
            await db.Database.ExecuteSqlAsync($"INSERT INTO Notes (Text) VALUES ({how})");
        }
        else if (how == "select and sql")
        {
            await db.Database.ExecuteSqlAsync($"SELECT 1; INSERT INTO Notes (Text) VALUES ({how})");
        }
        else if (how == "settings")
        {
            await db.Database.ExecuteSqlRawAsync("PRAGMA cache_size = 100;");
            await db.Database.ExecuteSqlRawAsync(" select 1");
            await (isFirst ? Task.CompletedTask : db.WriteAsync(how));
        }
        else if (how is "commit" or "rollback first")
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await db.WriteAsync(how);
            await (
                isFirst && how != "commit" ? transaction.RollbackAsync() : transaction.CommitAsync()
            );
        }
        else
        {
            if (how != "if absent" || !await db.Notes.AnyAsync())
            {
                db.Add(new Note(how));
            }

            await db.SaveChangesAsync();
        }

        if (isFirst && how == "throw first")
        {
            throw new IOException("planned");
        }

        if (isFirst)
        {
            await store.OutsideTransaction().SetTextAsync("count", "");
        }
    }
}
