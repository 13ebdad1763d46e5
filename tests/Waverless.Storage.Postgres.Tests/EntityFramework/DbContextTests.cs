using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Storage.Postgres.Guides;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>A context from <c>AddWaverlessDbContext</c>, inside and outside functions.</summary>
[ExpectsLog(
    LogId.FunctionThrew,
    EfLogId.SaveFailed,
    EfLogId.ConnectionFailed,
    EfLogId.CommandFailed,
    EfLogId.TransactionFailed
)]
public sealed class DbContextTests : IAsyncDisposable
{
    private static readonly Func<ShopDb, int> CountOrders = EF.CompileQuery(
        (ShopDb db) => db.Orders.Count()
    );

    private readonly string _database = SharedServer.NewSchema();
    private IHost? _host;
    private Func<IServiceProvider, Task>? _code;

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await _host.StopAsync();
            await ((IAsyncDisposable)_host).DisposeAsync();
        }
    }

    [Fact]
    public async Task Changes_commit_only_if_the_function_returns_and_retries_apply_only_outside()
    {
        await StartAsync(AddShop);

        var kept = await RunAsync<ShopDb>(async db =>
        {
            Assert.False(db.Database.CreateExecutionStrategy().RetriesOnFailure);
            await AddAsync(db, 1);
            Assert.Equal(1, CountOrders(db));
            Assert.Equal("", await IdsAsync());
        });
        var undone = await RunAsync<ShopDb>(async db =>
        {
            await AddAsync(db, 2);
            throw new InvalidOperationException("no");
        });

        Assert.True(kept.IsCompleted, kept.Error);
        Assert.Equal(InvocationStatus.Failed, undone.Status);
        await using var scope = _host!.Services.CreateAsyncScope();
        var outside = scope.ServiceProvider.GetRequiredService<ShopDb>();
        var strategy = outside.Database.CreateExecutionStrategy();
        Assert.True(strategy.RetriesOnFailure);
        Assert.Null(outside.Database.CurrentTransaction);
        await AddAsync(outside, 3);
        await strategy.ExecuteAsync(async () =>
        {
            await using var own = await outside.Database.BeginTransactionAsync(
                IsolationLevel.Serializable
            );
            await AddAsync(outside, 4);
            await own.CommitAsync();
        });
        Assert.Equal(3, CountOrders(outside));
        Assert.Equal("1 3 4", await IdsAsync());
    }

    [Fact]
    public async Task Parameters_services_and_aliases_share_one_context_and_the_factory_joins_too()
    {
        await StartAsync(services =>
            services
                .AddWaverlessDbContext<DbContext, ShopDb>(
                    (provider, options) =>
                        options
                            .UseNpgsql(_database)
                            .AddInterceptors(provider.GetRequiredService<SaveCounter>())
                )
                .AddScoped<SaveCounter>()
                .AddScoped<Repository>()
        );

        var result = await RunAsync<IServiceProvider>(async services =>
        {
            var db = services.GetRequiredService<ShopDb>();
            Assert.Same(db, services.GetRequiredService<Repository>().Db);
            await AddAsync(db, 1);
            Assert.Equal(1, services.GetRequiredService<SaveCounter>().Saves);
            await using var created = await services
                .GetRequiredService<IDbContextFactory<ShopDb>>()
                .CreateDbContextAsync();
            await AddAsync(created, 2);
            throw new InvalidOperationException("the end");
        });

        Assert.Contains("the end", result.Error);
        Assert.Equal("", await IdsAsync());
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.StepRetried)]
    public async Task Each_attempt_of_a_workflow_step_has_its_own_transaction()
    {
        var attempts = 0;
        await StartAsync(
            AddShop,
            waverless =>
                waverless.AddWorkflow(
                    "shop/flow",
                    async (WorkflowContext flow, byte[] _) =>
                    {
                        await flow.Step(
                            "first",
                            () => AddAsync(flow.Services.GetRequiredService<ShopDb>(), 1)
                        );
                        await flow.Step(
                            "second",
                            async () =>
                            {
                                await AddAsync(
                                    flow.Services.GetRequiredService<ShopDb>(),
                                    10 + ++attempts
                                );
                                return attempts == 1 ? throw new IOException("again") : attempts;
                            }
                        );
                    }
                )
        );
        var workflows = _host!.Services.GetRequiredService<IWorkflows>();

        var ended = await workflows.WaitAsync("shop/flow", await workflows.StartAsync("shop/flow"));

        Assert.Equal(WorkflowState.Succeeded, ended!.State);
        Assert.Equal("1 12", await IdsAsync());
    }

    [Theory]
    [InlineData(false, "1 2 4 6")]
    [InlineData(true, "")]
    public async Task Transactions_in_a_function_commit_with_the_function(bool throws, string ids)
    {
        await StartAsync(AddShop);

        var result = await RunAsync<ShopDb>(async db =>
        {
            await using (var kept = await db.Database.BeginTransactionAsync())
            {
                await AddAsync(db, 1);
                await kept.CommitAsync();
            }

            await db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted);
            await AddAsync(db, 2);
            await db.Database.CommitTransactionAsync();
            AddSynchronously(db);
            await db.Database.UseTransactionAsync(
                db.Database.CurrentTransaction!.GetDbTransaction()
            );
            await AddAsync(db, 6);
            Assert.False(throws, "the end");
        });

        Assert.True(result.IsCompleted != throws, result.Error);
        Assert.Equal(ids, await IdsAsync());

        static void AddSynchronously(ShopDb db)
        {
            db.Database.BeginTransaction();
            db.Orders.Add(new Order(4, "tea"));
            db.SaveChanges();
            db.Database.CommitTransaction();
        }
    }

    [FullRunTheory]
    [InlineData("commit", "Do not commit or roll back")]
    [InlineData("rollback", "Do not commit or roll back")]
    [InlineData("isolation", "isolation level Serializable cannot begin")]
    [InlineData("leave", "cannot switch to another one")]
    [InlineData("reconnect", "connection was lost")]
    public async Task A_context_cannot_leave_the_transaction_of_its_function(
        string how,
        string error
    )
    {
        await StartAsync(AddShop);

        var result = await RunAsync<ShopDb>(async db =>
        {
            await AddAsync(db, 1);
            await (
                how switch
                {
                    "commit" => db.Database.CommitTransactionAsync(),
                    "rollback" => db.Database.CurrentTransaction!.RollbackAsync(),
                    "isolation" => db.Database.BeginTransactionAsync(IsolationLevel.Serializable),
                    "leave" => db.Database.UseTransactionAsync(null),
                    _ => Assert.ThrowsAnyAsync<Exception>(() =>
                        db.Database.ExecuteSqlRawAsync(
                            "SELECT pg_terminate_backend(pg_backend_pid())"
                        )
                    ),
                }
            );
            await AddAsync(db, 2);
        });

        Assert.Contains(error, result.Error);
        Assert.Equal("", await IdsAsync());
    }

    [Fact]
    public async Task A_context_for_other_tables_is_refused_in_functions()
    {
        var other = SharedServer.NewSchema();
        await StartAsync(services =>
            services.AddWaverlessDbContext<ShopDb>(options => options.UseNpgsql(other))
        );

        var result = await RunAsync<ShopDb>(db => AddAsync(db, 1));

        Assert.Contains(
            "'ShopDb' cannot join the function's transaction: it connects to",
            result.Error
        );
        Assert.Equal("", await IdsAsync());
    }

    [Fact]
    public async Task A_context_with_another_address_of_the_same_database_joins()
    {
        var alias = new NpgsqlConnectionStringBuilder(_database);
        alias.Host += "/.";
        await StartAsync(services =>
            services.AddWaverlessDbContext<ShopDb>(options =>
                options.UseNpgsql(alias.ConnectionString)
            )
        );

        var result = await RunAsync<ShopDb>(async db =>
        {
            await AddAsync(db, 1);
            Assert.Equal("", await IdsAsync());
        });

        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal("1", await IdsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_self_configuring_context_works_in_functions(bool retries)
    {
        await StartAsync(services =>
            services
                .AddSingleton(new OwnSettings(_database, retries))
                .AddWaverlessDbContext<OwnDb>()
        );

        var result = await RunAsync<OwnDb>(db =>
            db.Database.ExecuteSqlRawAsync("INSERT INTO orders VALUES (1, 'tea')")
        );

        Assert.Null(result.Error);
        Assert.Equal("1", await IdsAsync());
    }

    [Fact]
    public void A_context_without_options_is_refused_at_registration()
    {
        var refusal = Assert.Throws<ArgumentException>(() =>
            new ServiceCollection().AddWaverlessDbContext<BareDb>()
        );

        Assert.Contains("DbContextOptions<BareDb>", refusal.Message);
    }

    [Fact]
    public async Task An_enum_that_only_the_context_maps_is_refused_with_the_fix()
    {
        await SqlDatabase.RunAsync(_database, ParcelDb.Tables);
        await StartAsync(services =>
            services.AddWaverlessDbContext<ParcelDb>(options =>
                options.UseNpgsql(_database, npgsql => npgsql.MapEnum<Weight>("weight", Schema))
            )
        );

        var result = await RunAsync<ParcelDb>(db => db.Parcels.CountAsync());

        Assert.Contains(
            "does not map the enum 'Weight'. Register an NpgsqlDataSource",
            result.Error
        );
    }

    [Fact]
    public async Task Without_UsePostgres_a_function_gets_no_context()
    {
        await StartAsync(AddShop, usesPostgres: false);

        var result = await RunAsync<ShopDb>(db => AddAsync(db, 1));

        Assert.Contains("the host does not call UsePostgres", result.Error);
        Assert.Equal("", await IdsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_interceptor_that_does_not_handle_the_transaction_join_is_rejected(
        bool handlesJoin
    )
    {
        await StartAsync(services =>
            services.AddWaverlessDbContext<ShopDb>(options =>
                options
                    .UseNpgsql(_database)
                    .AddInterceptors(handlesJoin ? new TenantAtJoin() : new TenantAtOpen())
            )
        );

        var result = await RunAsync<ShopDb>(async db =>
            Assert.Equal(
                ["a"],
                await db.Database.SqlQueryRaw<string>("SHOW app.tenant").ToListAsync()
            )
        );

        Assert.True(result.IsCompleted == handlesJoin, result.Error);
        Assert.Contains(
            handlesJoin ? "" : "'TenantAtOpen.ConnectionOpened' would not run",
            result.Error ?? ""
        );
    }

    [Fact]
    public async Task A_context_accepts_the_URL_that_UsePostgres_accepts()
    {
        var server = SharedServer.Server;
        var url =
            $"postgres://postgres@/postgres?host={server.Folder}&port={server.Port}&schema={Schema}";
        await StartAsync(services =>
            services.AddWaverlessDbContext<ShopDb>(options => options.UseNpgsql(url))
        );

        var result = await RunAsync<ShopDb>(db => AddAsync(db, 1));

        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal("1", await IdsAsync());
    }

    [Fact]
    public async Task A_transaction_that_is_neither_committed_nor_disposed_fails_the_function()
    {
        await StartAsync(AddShop);

        var result = await RunAsync<ShopDb>(async db =>
        {
            await db.Database.BeginTransactionAsync();
            await AddAsync(db, 1);
        });

        Assert.Contains("neither committed nor disposed", result.Error);
        Assert.Equal("", await IdsAsync());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Disposing_the_connection_is_a_failure_of_the_function(bool continues)
    {
        await StartAsync(AddShop);

        var result = await RunAsync<ShopDb>(async db =>
        {
            await AddAsync(db, 1);
            await db.Database.GetDbConnection().DisposeAsync();
            if (continues)
            {
                await AddAsync(db, 2);
            }
        });

        Assert.Equal((InvocationStatus.Failed, ""), (result.Status, await IdsAsync()));
        Assert.Contains("GetDbConnection()", result.Error);
    }

    /// <summary>Other tests have a type with the same name in their schemas.</summary>
    private string Schema => new NpgsqlConnectionStringBuilder(_database).SearchPath!;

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

    private static Task<int> AddAsync(ShopDb db, int id)
    {
        db.Orders.Add(new Order(id, "tea"));
        return db.SaveChangesAsync();
    }

    private void AddShop(IServiceCollection services) =>
        services.AddWaverlessDbContext<ShopDb>(options =>
            options.UseNpgsql(_database, npgsql => npgsql.EnableRetryOnFailure())
        );

    private async Task StartAsync(
        Action<IServiceCollection> register,
        Action<IWaverlessBuilder>? configure = null,
        bool usesPostgres = true
    )
    {
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(
                new() { ValidateScopes = true, ValidateOnBuild = true }
            )
        );
        register(builder.Services);
        builder.Services.AddWaverless(waverless =>
        {
            (usesPostgres ? waverless.UsePostgres(_database) : waverless.UseMemory()).AddFunction(
                "shop/run",
                (FunctionContext context) => _code!(context.Services)
            );
            configure?.Invoke(waverless);
        });
        _host = builder.Build();
        await _host.StartAsync();
    }

    private ValueTask<InvocationResult> RunAsync<T>(Func<T, Task> code)
        where T : notnull
    {
        _code = services => code(services.GetRequiredService<T>());
        return _host!
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("shop/run", SqlDatabase.Json(0)));
    }

    private async Task<string> IdsAsync() =>
        (string)
            (
                await SqlDatabase.RunAsync(
                    _database,
                    "SELECT coalesce(string_agg(id::text, ' ' ORDER BY id), '') FROM orders"
                )
            )!;
}
