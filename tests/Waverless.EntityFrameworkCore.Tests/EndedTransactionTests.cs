using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.OutboxNode;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>Transactions that the database ends, or whose lock blocks their own code.</summary>
[ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
[ExpectsLog(
    FunctionRowTests.CommandFailed,
    FunctionRowTests.SaveFailed,
    FunctionRowTests.TransactionFailed
)]
public sealed class EndedTransactionTests(Databases databases)
{
    private const string Ddl = "CREATE TABLE IF NOT EXISTS Other (Id int)";

    [Theory, InlineData("save"), InlineData("throw"), InlineData("return"), InlineData("fail")]
    public async Task A_function_fails_without_a_retry_after_an_implicit_commit(string next)
    {
        await using var shop = await StartAsync(
            databases,
            "mariadb",
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    async (string text, ShopDb db) =>
                    {
                        await db.WriteAsync("before");
                        await db.Database.ExecuteSqlRawAsync(
                            next == "fail" ? "DROP TABLE Missing" : Ddl
                        );
                        return next == "throw" ? throw new IOException("planned")
                            : next == "save" ? await db.WriteAsync(text)
                            : 0;
                    },
                    f => f.OnMessage().Retry(attempts: 2)
                )
        );

        Assert.Contains("CommitMode.Immediate", await shop.RunAsync("f"), StringComparison.Ordinal);
        await shop.Database.ExpectAsync("before");
    }

    [Fact]
    public async Task Host_code_cannot_send_in_a_transaction_that_the_server_has_ended()
    {
        await using var shop = await StartAsync(databases, "mariadb");
        await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
        await shop.Db.Database.ExecuteSqlRawAsync(Ddl, Ct);

        await RefusesAsync("has ended the transaction", () => shop.NoteAsync("a"));
    }

    [
        Theory,
        InlineData("sqlite", "INSERT OR ROLLBACK INTO Notes (Text) VALUES (NULL)"),
        InlineData("npgsql", "SELECT 1 / 0")
    ]
    public async Task A_caught_error_that_ends_the_transaction_uses_an_attempt(
        string provider,
        string sql
    )
    {
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    async (string text, ShopDb db) =>
                    {
                        await db.WriteAsync(text);
                        await Record.ExceptionAsync(() => db.Database.ExecuteSqlRawAsync(sql));
                        await (text == "save" ? db.WriteAsync(text) : Task.CompletedTask);
                    },
                    f => f.OnMessage().Retry(attempts: 1)
                )
        );

        Assert.NotNull(await shop.RunAsync("f", "save"));
        Assert.NotNull(await shop.RunAsync("f", "return"));
        await shop.Database.ExpectAsync();
    }

    [Fact]
    public async Task A_separate_write_under_the_own_SQLite_lock_fails_at_once()
    {
        await using var shop = await StartAsync(
            databases,
            "sqlite",
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    async (string text, ShopDb db, IDbContextFactory<ShopDb> factory) =>
                    {
                        await using var separate = await factory
                            .OutsideTransaction()
                            .CreateDbContextAsync();
                        await separate.WriteAsync("first");
                        await db.WriteAsync(text);
                        await separate.WriteAsync(text);
                    },
                    f => f.OnMessage().Retry(attempts: 1)
                )
        );

        Assert.Contains("only write lock", await shop.RunAsync("f"), StringComparison.Ordinal);
        await shop.Database.ExpectAsync("first");
    }
}
