using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Jobs;
using Waverless.OutboxNode;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>A send joins only the transaction of the code that it is a part of.</summary>
public sealed class TransactionOwnerTests(Databases databases)
{
    private const string Refusal = "another task has begun";

    private static readonly string[] Ways = ["async", "level", "sync", "sync level"];

    [Theory, InlineData("sqlite"), InlineData("postgres")]
    public async Task Only_the_method_that_begins_a_transaction_and_its_tasks_join_it(
        string provider
    )
    {
        await using var shop = await StartAsync(databases, provider);
        var db = shop.Db;
        await db.Database.OpenConnectionAsync(Ct);
        List<string> expected = [];
        var ofLastTransaction = Fork(shop);
        foreach (var way in Ways)
        {
            foreach (var commits in (bool[])[true, false])
            {
                var earlier = Fork(shop);
                await using var transaction = await Begin(db, way);
                var later = Fork(shop);

                await RefusesAsync(Refusal, () => earlier("refused"));
                await RefusesAsync(Refusal, () => ofLastTransaction("refused"));
                await later($"task {way} {commits}");
                await shop.NoteAsync($"own {way} {commits}");

                ofLastTransaction = Fork(shop);
                await (commits ? transaction.CommitAsync(Ct) : transaction.RollbackAsync(Ct));
            }

            expected.AddRange($"task {way} True", $"own {way} True");
        }

        await ofLastTransaction("alone");
        await shop.Database.ExpectAsync([.. expected, "alone"]);
    }

    [Fact]
    public async Task The_caller_of_an_async_helper_names_the_transaction_or_runs_in_a_strategy()
    {
        await using var shop = await StartAsync(databases, "sqlite");
        var db = shop.Db;
        await using (var transaction = await BeginAsync(db))
        {
            await RefusesAsync(Refusal, () => shop.NoteAsync("refused"));
            await shop
                .Jobs.InTransaction(transaction)
                .EnqueueTextAsync("shop/note", "named", null, Ct);
            await transaction.CommitAsync(Ct);
        }

        var strategy = db.Database.CreateExecutionStrategy();
        foreach (var commits in (bool[])[false, true])
        {
            var earlier = Fork(shop);
            await strategy.ExecuteAsync(async () =>
            {
                await using var transaction = await BeginAsync(db);
                await RefusesAsync(Refusal, () => earlier("refused"));
                await shop.NoteAsync($"strategy {commits}");
                await (commits ? transaction.CommitAsync(Ct) : transaction.RollbackAsync(Ct));
            });
        }

        await shop.Database.ExpectAsync("named", "strategy True");
    }

    /// <summary>Starts a task that sends the text which it receives.</summary>
    private static Func<string, Task> Fork(Shop shop)
    {
        var text = new TaskCompletionSource<string>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        var sending = Task.Run(async () => await shop.NoteAsync(await text.Task), Ct);
        return async sent =>
        {
            text.SetResult(sent);
            await sending;
        };
    }

    private static Task<IDbContextTransaction> Begin(ShopDb db, string way) =>
        way switch
        {
            "async" => db.Database.BeginTransactionAsync(Ct),
            "level" => db.Database.BeginTransactionAsync(IsolationLevel.Serializable, Ct),
            "sync" => Task.FromResult(db.Database.BeginTransaction()),
            _ => Task.FromResult(db.Database.BeginTransaction(IsolationLevel.Serializable)),
        };

    private static async Task<IDbContextTransaction> BeginAsync(ShopDb db) =>
        await db.Database.BeginTransactionAsync(Ct);
}
