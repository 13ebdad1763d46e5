using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Storage.Postgres.Guides;
using Waverless.Testing;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>Host code that has a context enqueues work only in a transaction.</summary>
[ExpectsLog(EfLogId.TransactionFailed, EfLogId.SaveFailed)]
public sealed class HostContextTests : IAsyncLifetime
{
    private readonly Shop _shop = new();
    private WaverlessTestHost _host = null!;
    private AsyncServiceScope _scope;

    private IJobs Singleton => _host.Services.GetRequiredService<IJobs>();

    public async ValueTask InitializeAsync()
    {
        _host = await _shop.StartAsync(w =>
            w.Services.AddSingleton<TestLoggers>()
                .AddSingleton<ILoggerProvider>(s => s.GetRequiredService<TestLoggers>())
        );
        _scope = _host.Services.CreateAsyncScope();
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await _scope.DisposeAsync();
            await _host.DisposeAsync();
        }

        _shop.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_send_without_a_transaction_is_refused_while_changes_are_unsaved(
        bool isOfFactory
    )
    {
        await using (var db = Create(isOfFactory))
        {
            await MailAsync(Get<IJobs>(), "before");
            db.Add(new Order(1, "tea"));
            await RefusedAsync();
            await db.SaveChangesAsync();
            await MailAsync(Get<IJobs>(), "after");
            db.Add(new Order(2, "tea"));
            await db.Database.OpenConnectionAsync();
            await using var raw = await db.Database.GetDbConnection().BeginTransactionAsync();
#pragma warning disable WVL043 // The test provokes the mistake.
            await RefusedAsync();
#pragma warning restore WVL043
            await Get<IKvStore>().SetTextAsync("k", "v");
            await MailAsync(Get<IJobs>().OutsideTransaction(), "outside");
        }

        await MailAsync(Get<IJobs>(), "later");
        await ExpectAsync("1|after before later outside");

        async Task RefusedAsync()
        {
            await ThrowsAsync("no transaction", () => MailAsync(Get<IJobs>(), "job"));
            await ThrowsAsync(
                "no transaction",
                async () => await Get<IKvStore>().EnqueueTextAsync("mail", "")
            );
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Singletons_and_nested_scopes_join_the_open_transaction(bool isOfFactory)
    {
        await using var db = await Task.Run(() => Create(isOfFactory));
        await using var nested = _scope.ServiceProvider.CreateAsyncScope();
        foreach (var id in (int[])[1, 2])
        {
            await using var own = await db.Database.BeginTransactionAsync(
                System.Data.IsolationLevel.ReadCommitted
            );
            await MailAsync(Get<IJobs>(), $"a{id}");
            await MailAsync(Singleton, $"b{id}");
            await MailAsync(nested.ServiceProvider.GetRequiredService<IJobs>(), $"c{id}");
            await db.Add(new Order(id, "tea")).Context.SaveChangesAsync();
            await (id == 1 ? own.RollbackAsync() : own.CommitAsync());
        }

        await ExpectAsync("2|a2 b2 c2");
    }

    [Fact]
    public async Task A_singleton_does_not_join_a_transaction_that_another_task_has_begun()
    {
        var db = Get<ShopDb>();
        await using (await Task.Run(() => db.Database.BeginTransactionAsync()))
        {
            await ThrowsAsync("another task has begun", () => MailAsync(Singleton, "refused"));
        }

        await MailAsync(Singleton, "later");
        await ExpectAsync("|later");
    }

    [Fact]
    public async Task Parallel_tasks_join_the_transactions_of_their_own_contexts()
    {
        await Task.WhenAll(Enumerable.Range(1, 4).Select(PlaceAsync));
        await ExpectAsync("2 4|2 4");

        async Task PlaceAsync(int id)
        {
            await using var db = await Get<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
            await Task.Yield();
            await using var own = await db.Database.BeginTransactionAsync();
            await MailAsync(Singleton, $"{id}");
            await db.Add(new Order(id, "tea")).Context.SaveChangesAsync();
            await (id % 2 == 0 ? own.CommitAsync() : own.RollbackAsync());
        }
    }

    [Fact]
    public async Task A_send_beside_the_context_and_transaction_of_an_async_method_must_name_it()
    {
        var jobs = Get<IJobs>();
        await using var db = await BeginAsync();

        await ThrowsAsync("Another async method", () => MailAsync(jobs, "refused"));
        await MailAsync(jobs.InTransaction(db.Database.CurrentTransaction!), "named");
        await db.Database.CommitTransactionAsync();
        await MailAsync(jobs, "later");

        await ExpectAsync("|later named");
    }

    [Fact]
    [ExpectsLog(LogId.LoneSend)]
    public async Task A_singleton_that_misses_the_transaction_of_an_async_method_causes_one_warning()
    {
        foreach (var warnings in (int[])[0, 1, 1])
        {
            await using var db = await BeginAsync();
            await MailAsync(warnings == 0 ? Singleton.OutsideTransaction() : Singleton, "a");
            await db.Database.CommitTransactionAsync();

            Assert.Equal(
                warnings,
                Get<TestLoggers>().Messages.Count(one => one.Contains("A singleton has"))
            );
        }
    }

    [Fact]
    public async Task A_send_beside_two_transactions_must_name_one()
    {
        await using var db = Create(isOfFactory: true);
        await using var first = await db.Database.BeginTransactionAsync();
        await using var second = await Get<ShopDb>().Database.BeginTransactionAsync();
        await ThrowsAsync("several open transactions", () => MailAsync(Get<IJobs>(), "a"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_does_not_commit_without_the_save_of_its_rows(bool isNamed)
    {
        var db = Get<ShopDb>();
        await using var own = await db.Database.BeginTransactionAsync();
        await MailAsync(isNamed ? Singleton.InTransaction(own) : Get<IJobs>(), "1");
        db.Add(new Order(1, "tea"));

        await ThrowsAsync("unsaved changes", () => own.CommitAsync());

        await ExpectAsync("|");
        await db.SaveChangesAsync(acceptAllChangesOnSuccess: false);
        await own.CommitAsync();
        await ExpectAsync("1|1");
    }

    [Fact]
    public async Task A_TransactionScope_with_work_and_unsaved_rows_is_aborted()
    {
        var aborted = await Assert.ThrowsAsync<TransactionAbortedException>(async () =>
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            Get<ShopDb>().Add(new Order(1, "tea"));
            await MailAsync(Get<IJobs>(), "1");
            scope.Complete();
        });

        Assert.Contains("unsaved changes", aborted.InnerException!.Message);
        await ExpectAsync("|");
    }

    private static async Task ThrowsAsync(string text, Func<Task> call) =>
        Assert.Contains(text, (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message);

    private static async Task MailAsync(IJobs jobs, string text) =>
        await jobs.EnqueueTextAsync("shop/mail", text);

    private void AddDatabase(IWaverlessBuilder waverless) =>
        waverless
            .UsePostgres(_shop.Database)
            .Services.AddWaverlessDbContext<ShopDb>(o => o.UseNpgsql(_shop.Database));

    private T Get<T>()
        where T : notnull => _scope.ServiceProvider.GetRequiredService<T>();

    private ShopDb Create(bool isOfFactory) =>
        isOfFactory ? Get<IDbContextFactory<ShopDb>>().CreateDbContext() : Get<ShopDb>();

    private async Task<ShopDb> BeginAsync()
    {
        var db = Create(isOfFactory: true);
        await db.Database.BeginTransactionAsync();
        return db;
    }

    private async Task ExpectAsync(string state)
    {
        await _host.RunUntilIdleAsync();
        Assert.Equal(state, await _shop.ReadAsync());
    }
}
