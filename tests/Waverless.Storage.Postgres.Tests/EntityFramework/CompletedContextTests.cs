using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Storage.Postgres.Guides;
using Waverless.Testing;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>The rows and the messages of a run agree, however its code uses the context.</summary>
[ExpectsLog(
    Faults.Functions,
    LogId.StepRetried,
    EfLogId.SaveFailed,
    EfLogId.TransactionFailed,
    EfLogId.QueryFailed,
    EfLogId.ConnectionFailed,
    EfLogId.CommandFailed
)]
public sealed class CompletedContextTests : IDisposable
{
    private readonly Shop _shop = new();

    public void Dispose() => _shop.Dispose();

    [Theory]
    [InlineData("unsaved", "unsaved changes: an added Order")]
    [InlineData("before", null)]
    [InlineData("after", null)]
    [InlineData("not accepted", null)]
    [InlineData("caught", null)]
    [InlineData("savepoint", null)]
    [InlineData("nested", null)]
    [InlineData("nested failure", "declined")]
    [InlineData("closed", "disposed with unsaved changes")]
    [InlineData("cancelled", "A save was cancelled")]
    [InlineData("undone mail", "after the savepoint")]
    [InlineData("undone outer mail", "after the savepoint 'first'")]
    [InlineData("undone twice", "after the savepoint 'first'")]
    [InlineData("undone after release", "after the savepoint 'first'")]
    [InlineData("undone row", "unsaved changes: an added Order")]
    [InlineData("undone and cleared", null)]
    [InlineData("outer commit", "Do not commit or roll back")]
    [InlineData("caught with mail", "A save failed")]
    [InlineData("rollback", "disposed without a commit")]
    [InlineData("dispose", "disposed without a commit")]
    [InlineData("scope", "TransactionScope was not completed")]
    [InlineData("save in scope", "cannot use a TransactionScope")]
    [InlineData("query in scope", "cannot use a TransactionScope")]
    public async Task A_function_or_step_commits_its_row_and_its_mail_or_neither(
        string how,
        string? error
    )
    {
        await using var host = await _shop.StartAsync(w => AddOrders(w, how));
        var (jobs, workflows) = (
            host.Services.GetRequiredService<IJobs>(),
            host.Services.GetRequiredService<IWorkflows>()
        );

        var id = await jobs.EnqueueAsync("shop/order");
        await workflows.StartAsync("shop/flow", 2);
        await host.RunUntilIdleAsync();

        Assert.Contains(error ?? "none", (await jobs.FindAsync(id))!.Error ?? "none");
        Assert.Equal(error is null ? "1 2|1 2" : "|", await _shop.ReadAsync());
    }

    [Theory]
    [InlineData(true, 409)]
    [InlineData(false, 200)]
    public async Task A_rollback_keeps_an_error_response_or_that_of_a_reader(
        bool writes,
        int status
    )
    {
        bool? isCommitted = null;
        await using var host = await _shop.StartAsync(w =>
            w.UseFunctionMiddleware(
                    (context, next) =>
                    {
                        context.OnCompleted(outcome =>
                            Task.FromResult(isCommitted = outcome.IsCommitted)
                        );
                        return next(context);
                    }
                )
                .AddFunction(
                    "shop/try",
                    async (ShopDb db) =>
                    {
                        await using var transaction = await db.Database.BeginTransactionAsync();
                        await (
                            writes
                                ? db.Add(new Order(1, "after")).Context.SaveChangesAsync()
                                : db.Orders.CountAsync()
                        );
                        return FunctionResponse.Empty(status);
                    },
                    f => f.Sends("mail")
                )
        );

        Assert.Equal(status, (await host.Invoke("shop/try")).HttpStatus);

        await host.RunUntilIdleAsync();
        Assert.Equal(("|", !writes), (await _shop.ReadAsync(), isCommitted));
    }

    [Theory]
    [InlineData(TransactionScopeAsyncFlowOption.Enabled, false)]
    [InlineData(TransactionScopeAsyncFlowOption.Enabled, true)]
    [InlineData(TransactionScopeAsyncFlowOption.Suppress, false)]
    public async Task A_called_function_commits_apart_from_the_scope_of_its_caller(
        TransactionScopeAsyncFlowOption flow,
        bool isCompleted
    )
    {
        await using var host = await _shop.StartAsync(w =>
            w.AddFunction(
                "shop/place",
                (ShopDb db) => db.Add(new Order(1, "after")).Context.SaveChangesAsync(),
                f => f.Sends("mail")
            )
        );
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();

        Task<InvocationResult> call;
        using (var scope = new TransactionScope(flow))
        {
            if (isCompleted)
            {
                scope.Complete();
            }

            call = invoker.InvokeAsync(new InvocationRequest("shop/place", default)).AsTask();
            await (flow == TransactionScopeAsyncFlowOption.Enabled ? call : Task.CompletedTask);
            Assert.True(isCompleted || Transaction.Current is not null);
        }

        Assert.Null((await call).Error);
        await host.RunUntilIdleAsync();
        Assert.Equal("1|1", await _shop.ReadAsync());
    }

    [Fact]
    public async Task An_error_response_abandons_unsaved_changes()
    {
        await using var host = await _shop.StartAsync(w =>
            w.AddFunction(
                "shop/reject",
                (ShopDb db) => FunctionResponse.Empty(db.Add(new Order(400, "tea")).Entity.Id)
            )
        );
        Assert.Equal(400, (await host.Invoke("shop/reject")).HttpStatus);
        Assert.Equal("|", await _shop.ReadAsync());
    }

    [Fact]
    [ExpectsLog(LogId.BatchFailed)]
    public async Task A_save_after_the_loop_of_a_batch_omits_the_changes_of_a_failed_event()
    {
        await using var host = await _shop.StartAsync(w =>
            w.UseFunctionMiddleware(
                    async (context, next) =>
                    {
                        var result = await next(context);
                        var db = context.Services.GetRequiredService<ShopDb>();
                        db.Orders.AddRange([
                            .. db.Orders.Local.Select(one => new Order(one.Id + 10, "audit")),
                        ]);
                        await db.SaveChangesAsync();
                        return result;
                    }
                )
                .AddFunction(
                    "shop/many",
                    (ShopDb db, FunctionContext context) =>
                        context.ForEachAsync(one =>
                        {
                            Assert.NotEqual(
                                2,
                                db.Add(new Order(one.Payload.Span[0], "before")).Entity.Id
                            );
                            return default;
                        }),
                    f => f.OnMessage().Batch(3, TimeSpan.FromMilliseconds(50)).Sends("mail")
                )
        );

        await host.Store("shop")
            .CommitAsync(
                new KvBatch().Enqueue("many", [1]).Enqueue("many", [2]).Enqueue("many", [3])
            );
        await host.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Equal("1 3 11 13|1 3", await _shop.ReadAsync());
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_step_commits_rows_keys_and_jobs_once_despite_a_conflict(bool isTestHost)
    {
        var runs = 0;
        await SqlDatabase.RunAsync(_shop.Database, SqlDatabase.Tables);
        await using var host = await PostgresHost.StartAsync(w =>
        {
            _shop.Configure(w);
            w.AddWorkflow(
                "shop/flow",
                (WorkflowContext flow, int _) =>
                    flow.Step(
                        "all",
                        async () =>
                        {
                            var store = flow.Services.GetRequiredService<IKvStore>();
                            await store.SetTextAsync(
                                "seen",
                                await store.GetTextAsync("seen") + "step"
                            );
                            await flow
                                .Services.GetRequiredService<ShopDb>()
                                .Add(new Order(++runs, "after"))
                                .Context.SaveChangesAsync();
                            if (runs == 1)
                            {
                                await store.OutsideTransaction().SetTextAsync("seen", "host ");
                            }
                        }
                    ),
                f => f.Reads("seen").Writes("seen").Sends("mail")
            );
            _ = isTestHost ? w.Services.AddWaverlessTesting() : null;
        });
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        await workflows.WaitAsync("shop/flow", await workflows.StartAsync("shop/flow", 0));

        await Eventually.HoldsAsync(() => !_shop.Mails.IsEmpty);
        Assert.Equal("2|2", await _shop.ReadAsync());
        Assert.Equal("host step", await host.Store("shop").GetTextAsync("seen"));
    }

    [FullRunFact]
    public async Task The_context_of_a_long_workflow_forgets_its_entities_while_the_workflow_waits()
    {
        var runs = 0;
        await using var host = await _shop.StartAsync(w =>
            w.AddWorkflow(
                "shop/flow",
                async (WorkflowContext flow, int _) =>
                {
                    runs++;
                    var db = flow.Services.GetRequiredService<ShopDb>();
                    for (var step = 0; step < WorkflowCache.HistoryItemsMin; step++)
                    {
                        await flow.Step("fill", () => Task.CompletedTask);
                    }

                    await flow.Step(
                        "track",
                        () => Task.FromResult(db.Attach(new Order(1, "tea")).State)
                    );
                    await flow.WaitForEvent("go");
                    return await flow.Step(
                        "count",
                        async () =>
                            db.ChangeTracker.Entries().Count() + await db.Orders.CountAsync()
                    );
                }
            )
        );
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        var id = await workflows.StartAsync("shop/flow", 0);
        await Eventually.HoldsAsync(async () =>
            (await workflows.FindAsync("shop/flow", id))!.Steps > 0
        );
        await workflows.RaiseEventAsync("shop/flow", id, "go");

        Assert.Equal(("0", 1), ((await workflows.WaitAsync("shop/flow", id))!.Result?.Text, runs));
    }

    [FullRunFact]
    public async Task Conflicts_and_faults_in_the_test_host_duplicate_no_rows()
    {
        var runs = 0;
        await using var host = await _shop.StartAsync(w =>
            w.AddFunction(
                "shop/count",
                async (NpgsqlTransaction sql, IKvStore store) =>
                {
                    await store.SetTextAsync("count", await store.GetTextAsync("count") + "x");
                    await SqlDatabase.RunAsync(
                        sql,
                        $"INSERT INTO orders VALUES ({Interlocked.Increment(ref runs)}, '')"
                    );
                },
                f => f.OnMessage().Reads("count").Writes("count")
            )
        );
        host.Faults.CrashAfterCommit("shop/count", 5);
        host.Faults.Randomize(seed: 1);

        for (var i = 0; i < 80; i++)
        {
            await host.Store("shop").EnqueueTextAsync("count", "");
        }

        await host.AdvanceAsync(TimeSpan.FromMinutes(10));
        Assert.True(runs > 80);
        Assert.Equal(80, await SqlDatabase.CountAsync(_shop.Database, "orders"));
        Assert.Equal(80, (await host.Store("shop").GetTextAsync("count"))!.Length);
    }

    [Fact]
    public async Task Without_UsePostgres_a_function_cannot_get_the_context()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("shop/count", (ShopDb db) => db.Orders.CountAsync())
                .Services.AddWaverlessDbContext<ShopDb>(o => o.UseNpgsql(_shop.Database))
        );

        var refusal = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            host.Invoke("shop/count")
        );

        Assert.Contains("Call UsePostgres, also in a test", refusal.Message);
    }

    [FullRunFact]
    public async Task EnsureCreated_creates_the_tables_once_after_a_host_has_started()
    {
        var (_, database) = await SharedServer.NewDatabaseAsync();
        await using var host = await PostgresHost.StartAsync(
            database,
            w => w.Services.AddWaverlessDbContext<ShopDb>(o => o.UseNpgsql(database))
        );
        var db = host.Services.GetRequiredService<ShopDb>();

        Assert.True(await db.Database.EnsureCreatedAsync());
        Assert.False(await db.Database.EnsureCreatedAsync());
        Assert.Equal(0, await db.Orders.CountAsync());
    }

    private static void AddOrders(IWaverlessBuilder waverless, string how) =>
        waverless
            .AddFunction(
                "shop/order",
                (FunctionContext c) => OrderAsync(c.Services, 1, how),
                f => f.OnMessage().Sends("mail")
            )
            .AddWorkflow(
                "shop/flow",
                (WorkflowContext flow, int id) =>
                    flow.Step("order", () => OrderAsync(flow.Services, id, how)),
                f => f.Sends("mail")
            );

    private static async Task OrderAsync(IServiceProvider services, int id, string how)
    {
        var db = services.GetRequiredService<ShopDb>();
        using var scope = how.EndsWith("scope", StringComparison.Ordinal)
            ? new TransactionScope(TransactionScopeAsyncFlowOption.Enabled)
            : null;
        db.Add(new Order(id, how));
        if (how is not ("before" or "after"))
        {
            await services.GetRequiredService<IJobs>().EnqueueTextAsync("shop/mail", $"{id}");
        }

        switch (how)
        {
            case "before" or "after":
                await db.SaveChangesAsync();
                break;
            case "nested" or "nested failure":
                db.ChangeTracker.Clear();
                await using (var nested = services.CreateAsyncScope())
                {
                    await nested
                        .ServiceProvider.GetRequiredService<ShopDb>()
                        .Add(new Order(id, how))
                        .Context.SaveChangesAsync();
                }

                Assert.True(how == "nested", "declined");
                break;
            case "closed":
                await db.DisposeAsync();
                break;
            case "cancelled":
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                    db.SaveChangesAsync(new CancellationToken(true))
                );
                break;
            case "undone mail":
                await using (var own = await db.Database.BeginTransactionAsync())
                {
                    await own.CreateSavepointAsync("part");
                    await db.Add(new Order(id + 10, "after")).Context.SaveChangesAsync();
                    await own.RollbackToSavepointAsync("part");
                    await own.CommitAsync();
                }

                break;
            case "undone outer mail" or "undone twice" or "undone after release":
                var whole = db.Database.CurrentTransaction!;
                await whole.CreateSavepointAsync("first");
                if (how == "undone twice")
                {
                    await whole.RollbackToSavepointAsync("first");
                }

                await db.Add(new Order(id + 10, "after")).Context.SaveChangesAsync();
                await whole.CreateSavepointAsync("second");
                if (how == "undone after release")
                {
                    await whole.CreateSavepointAsync("first");
                    await whole.ReleaseSavepointAsync("second");
                }

                await whole.RollbackToSavepointAsync("first");
                break;
            case "undone row" or "undone and cleared":
                await db.SaveChangesAsync();
                await db.Database.CurrentTransaction!.CreateSavepointAsync("part");
                db.Add(new Order(id + 10, "tea"));
                await db.Database.CurrentTransaction.RollbackToSavepointAsync("part");
                if (how == "undone and cleared")
                {
                    db.ChangeTracker.Clear();
                }

                break;
            case "outer commit":
                await db.Database.CommitTransactionAsync();
                break;
            case "query in scope":
                await db.Orders.AnyAsync();
                break;
            case "not accepted" or "save in scope":
                await db.SaveChangesAsync(acceptAllChangesOnSuccess: false);
                break;
            case "caught" or "caught with mail":
                await db.SaveChangesAsync();
                db.ChangeTracker.Clear();
                db.Add(new Order(id, how == "caught" ? "tea" : "before"));
                await Assert.ThrowsAsync<DbUpdateException>(() => db.SaveChangesAsync());
                break;
            case "savepoint":
                await db.SaveChangesAsync();
                await db.Database.CurrentTransaction!.CreateSavepointAsync("part");
                await db.Orders.Where(order => order.Id == id).ExecuteDeleteAsync();
                await db.Database.CurrentTransaction.RollbackToSavepointAsync("part");
                break;
            case "rollback" or "dispose":
                await using (var transaction = await db.Database.BeginTransactionAsync())
                {
                    await db.SaveChangesAsync();
                    await (how == "rollback" ? transaction.RollbackAsync() : Task.CompletedTask);
                }

                break;
        }
    }
}
