using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Functions whose SQL is committed together with their keys and messages.</summary>
public sealed class TransactionTests : IAsyncDisposable
{
    private readonly string _database = SharedServer.NewSchema();
    private PostgresHost? _host;
    private int _runs;

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await _host.DisposeAsync();
        }
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_function_that_throws_leaves_neither_rows_nor_keys_nor_messages()
    {
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                await InsertAsync(sql, id);
                await context.SetTextAsync("last", $"{id}");
                await context.EnqueueTextAsync("shop/mail", $"{id}");
                return id == 2 ? throw new InvalidOperationException("no") : id;
            }
        );
        Assert.True((await CallAsync(1)).IsCompleted);
        Assert.Equal(InvocationStatus.Failed, (await CallAsync(2)).Status);
        Assert.True((await CallAsync(3)).IsCompleted);
        await AssertMailedAsync(1, 3);
        Assert.Equal("3", await _host!.Store("shop").GetTextAsync("last"));
        Assert.Equal(2, await CountAsync("orders"));
    }

    [DeepRunFact]
    public async Task More_events_than_connections_all_commit_at_their_first_attempt()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await StartAsync(
            async (int id, NpgsqlTransaction sql) =>
            {
                Interlocked.Increment(ref _runs);
                await release.Task;
                await InsertAsync(sql, id);
            },
            f => f.OnMessage().Concurrency(300)
        );
        var batch = new KvBatch();
        for (var id = 1; id <= 300; id++)
        {
            batch.Enqueue("order", System.Text.Encoding.UTF8.GetBytes($"{id}"));
        }

        await _host!.Store("shop").CommitAsync(batch);
        await Eventually.HoldsAsync(() => _runs >= 8);
        await _host.Store("shop").SetTextAsync("last", "0");
        release.SetResult();
        await Eventually.HoldsAsync(async () => await CountAsync("orders") == 300);
        Assert.Equal(300, _runs);
    }

    [Fact]
    public async Task A_conflict_of_keys_rolls_the_rows_back_and_runs_the_function_again()
    {
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                var last = await context.GetTextAsync("last");
                await InsertAsync(sql, id);
                if (_runs++ == 0)
                {
                    await _host!.Store("shop").OutsideTransaction().SetTextAsync("last", "7");
                }

                await context.SetTextAsync("last", $"{last}{id}");
            }
        );
        var result = await CallAsync(1);
        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal(2, _runs);
        Assert.Equal(1, await CountAsync("orders"));
        Assert.Equal("71", await _host!.Store("shop").GetTextAsync("last"));
    }

    [DeepRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Functions_on_a_hot_key_keep_rows_and_keys_together(bool locksInEitherOrder)
    {
        const string Lock = "LOCK orders IN EXCLUSIVE MODE";
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                await RunAsync(sql, locksInEitherOrder && id % 2 == 0 ? Lock : "SELECT 1");
                var last = await context.GetTextAsync("last") + "x";
                await InsertAsync(sql, id);
                await context.SetTextAsync("last", last);
            }
        );

        await Parallel.ForAsync(
            0,
            60,
            new ParallelOptions { MaxDegreeOfParallelism = 6 },
            async (id, _) => Assert.Null((await CallAsync(id)).Error)
        );

        Assert.Equal(60, await CountAsync("orders"));
        Assert.Equal(new string('x', 60), await _host!.Store("shop").GetTextAsync("last"));
    }

    [FullRunTheory]
    [InlineData("40001")]
    [InlineData("40P01")]
    [InlineData("57P05")]
    public async Task A_conflict_in_the_database_runs_the_function_again(string error)
    {
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                await context.SetTextAsync("last", $"{++_runs}");
                await InsertAsync(sql, id);
                if (_runs < 3)
                {
                    await RunAsync(sql, $"DO $$BEGIN RAISE 'busy' USING ERRCODE='{error}'; END$$");
                }
            }
        );
        var result = await CallAsync(1);
        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal(1, await CountAsync("orders"));
        Assert.Equal("3", await _host!.Store("shop").GetTextAsync("last"));
    }

    [FullRunFact]
    public async Task Functions_that_change_the_same_row_and_key_do_not_block_each_other()
    {
        // More than there are connections for functions.
        const int Calls = 50;
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                var last = await context.GetTextAsync("last") ?? "0";
                await RunAsync(sql, "UPDATE orders SET id = id + 1");
                await context.SetTextAsync("last", $"{int.Parse(last) + 1}");
            }
        );
        await SqlDatabase.RunAsync(_database, "INSERT INTO orders VALUES (0, 'tea')");
        var calls = Enumerable.Range(0, Calls).Select(id => CallAsync(id).AsTask());
        Assert.All(
            await Task.WhenAll(calls),
            result => Assert.True(result.IsCompleted, result.Error)
        );
        Assert.Equal($"{Calls}", await _host!.Store("shop").GetTextAsync("last"));
        Assert.Equal(Calls, await SqlDatabase.RunAsync(_database, "SELECT id FROM orders"));
    }

    [DeepRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task Calls_follow_their_partitions_to_another_node()
    {
        string[] apps = [.. Enumerable.Range(0, 8).Select(number => $"shop{number}")];
        _host = await PostgresHost.StartAsync(_database, AddOrders);
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        var (last, hasMoved) = (0, false);
        var clients = apps.Select(PlaceAsync).ToList();
        await using var second = await PostgresHost.StartAsync(_database, AddOrders);
        await Eventually.HoldsAsync(() =>
            second.Shards >= 100 && _host.Shards + second.Shards >= 256
        );

        Volatile.Write(ref hasMoved, true);
        await Task.WhenAll(clients);
        Assert.Equal(last, await CountAsync("orders"));

        void AddOrders(IWaverlessBuilder waverless)
        {
            foreach (var app in apps)
            {
                waverless.AddFunction(
                    $"{app}/order",
                    async (int id, FunctionContext context, NpgsqlTransaction sql) =>
                    {
                        await InsertAsync(sql, id);
                        await RunAsync(sql, "SELECT pg_sleep(0.02)");
                        await context.SetTextAsync("last", $"{id}");
                    },
                    f => f.Post().Writes("last")
                );
            }
        }

        async Task PlaceAsync(string app)
        {
            while (!Volatile.Read(ref hasMoved))
            {
                var id = Interlocked.Increment(ref last);
                var result = await CallAsync(_host, id, app: app);
                Assert.True(result.IsCompleted, $"{result.Status}: {result.Error}");
            }
        }
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_violated_constraint_is_named_and_the_function_does_not_run_again()
    {
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                _runs++;
                await context.SetTextAsync("last", $"{id}");
                var values = id == 1 ? "orders VALUES (1, NULL)" : "lines VALUES (99)";
                await RunAsync(sql, $"INSERT INTO {values}");
            }
        );
        var now = await CallAsync(1);
        Assert.Equal(InvocationStatus.Failed, now.Status);
        Assert.Contains("violates not-null constraint", now.Error);
        var deferred = await CallAsync(2);
        Assert.Equal(InvocationStatus.Failed, deferred.Status);
        Assert.Contains("lines_number_fkey", deferred.Error);
        Assert.Equal(2, _runs);
        Assert.Null(await _host!.Store("shop").GetTextAsync("last"));
    }

    [Fact]
    public async Task A_SQL_error_that_the_function_catches_still_fails_the_invocation()
    {
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                await context.SetTextAsync("last", $"{id}");
                await Assert.ThrowsAsync<PostgresException>(() => RunAsync(sql, "SELECT 1/0"));
            }
        );
        var result = await CallAsync(1);
        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("savepoint", result.Error);
        Assert.Null(await _host!.Store("shop").GetTextAsync("last"));
    }

    [Fact]
    public async Task A_function_that_ends_its_transaction_fails()
    {
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                await context.SetTextAsync("last", $"{id}");
                await sql.RollbackAsync();
            }
        );
        var result = await CallAsync(1);
        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("ended its database transaction itself", result.Error);
        Assert.Null(await _host!.Store("shop").GetTextAsync("last"));
    }

    [Fact]
    public async Task A_lost_connection_returns_Unavailable_and_stores_no_rows_or_keys()
    {
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                await context.SetTextAsync("last", $"{id}");
                await InsertAsync(sql, id);
                var backend = sql.Connection!.ProcessID;
                await SqlDatabase.RunAsync(_database, $"SELECT pg_terminate_backend({backend})");
            }
        );
        Assert.Equal(InvocationStatus.Unavailable, (await CallAsync(1)).Status);
        Assert.Null(await _host!.Store("shop").GetTextAsync("last"));
        Assert.Equal(0, await CountAsync("orders"));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task Sql_without_keys_and_messages_is_committed_too()
    {
        _host = await PostgresHost.StartAsync(
            _database,
            waverless =>
                waverless.AddFunction(
                    "shop/order",
                    (int id, NpgsqlTransaction sql) => InsertAsync(sql, id)
                )
        );
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        Assert.True((await CallAsync(1)).IsCompleted);
        Assert.Equal(InvocationStatus.Failed, (await CallAsync(1)).Status);
        Assert.True((await CallAsync(2)).IsCompleted);
        Assert.Equal(2, await CountAsync("orders"));
    }

    [Fact]
    public async Task A_call_with_an_idempotency_key_inserts_its_row_once()
    {
        await StartAsync((int id, NpgsqlTransaction sql) => InsertAsync(sql, id));
        for (var i = 0; i < 3; i++)
        {
            var result = await CallAsync(1, "once");
            Assert.True(result.IsCompleted, result.Error);
        }

        Assert.Equal(1, await CountAsync("orders"));
    }

    [Fact]
    public async Task Events_and_their_rows_are_processed_once()
    {
        const int Count = 200;
        await StartAsync((int id, NpgsqlTransaction sql) => InsertAsync(sql, id));
        var batch = new KvBatch();
        for (var i = 0; i < Count; i++)
        {
            batch.Enqueue("shop/mail", System.Text.Encoding.UTF8.GetBytes($"{i}"));
        }

        Assert.True((await _host!.Store("shop").CommitAsync(batch)).IsCommitted);
        await AssertMailedAsync([.. Enumerable.Range(0, Count)]);
    }

    [Fact]
    public async Task Only_atomic_functions_have_a_transaction()
    {
        await StartAsync(
            (int id, NpgsqlTransaction sql) => InsertAsync(sql, id),
            f => f.Commit(CommitMode.Immediate)
        );
        var result = await CallAsync(1);
        Assert.Equal(InvocationStatus.PermissionDenied, result.Status);
        Assert.Contains("commit: atomic", result.Error);

        await using var scope = _host!.Services.CreateAsyncScope();
        var error = Assert.Throws<InvalidOperationException>(
            scope.ServiceProvider.GetRequiredService<NpgsqlTransaction>
        );
        Assert.Contains("outside of a function", error.Message);
    }

    [Fact]
    public async Task A_SQL_function_without_UsePostgres_fails_startup_and_names_the_missing_call()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWaverless(waverless =>
            waverless
                .UseMemory()
                .AddFunction("shop/order", (int id, NpgsqlTransaction sql) => InsertAsync(sql, id))
        );
        using var host = builder.Build();
        var error = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());
        Assert.Contains("Call UsePostgres()", error.Message);
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task SQL_calls_through_either_host_store_each_row_and_message_once()
    {
        await StartAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                await InsertAsync(sql, id);
                await context.EnqueueTextAsync("shop/mail", $"{id}");
            }
        );
        await using var second = await StartHostAsync(
            async (int id, FunctionContext context, NpgsqlTransaction sql) =>
            {
                await InsertAsync(sql, id);
                await context.EnqueueTextAsync("shop/mail", $"{id}");
            }
        );
        int[] ids = [.. Enumerable.Range(0, 40)];
        foreach (var id in ids)
        {
            // While the partitions are distributed, a call can be rejected.
            InvocationResult result;
            do
            {
                result = await CallAsync(id % 2 == 0 ? _host! : second, id);
                Assert.True(
                    result.Status is InvocationStatus.Completed or InvocationStatus.Unavailable,
                    result.Error
                );
            } while (!result.IsCompleted);
        }

        await AssertMailedAsync(ids);
        Assert.Equal(ids.Length, await CountAsync("orders"));
    }

    /// <summary>
    /// Starts a host with the function shop/order. Its messages to shop/mail become rows of the
    /// table mails.
    /// </summary>
    private async Task StartAsync(Delegate order, Action<FunctionBuilder>? configure = null)
    {
        _host = await StartHostAsync(order, configure);
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        await SqlDatabase.RunAsync(_database, "CREATE TABLE mails (id integer)");
    }

    private Task<PostgresHost> StartHostAsync(
        Delegate order,
        Action<FunctionBuilder>? configure = null
    ) =>
        PostgresHost.StartAsync(
            _database,
            waverless =>
                waverless
                    .AddFunction(
                        "shop/order",
                        order,
                        f =>
                        {
                            f.Post().Reads("last").Writes("last").Sends("shop/mail");
                            configure?.Invoke(f);
                        }
                    )
                    .AddFunction(
                        "shop/mail",
                        (string id, NpgsqlTransaction sql) =>
                            RunAsync(sql, $"INSERT INTO mails VALUES ({id})"),
                        f => f.OnMessage()
                    )
        );

    private ValueTask<InvocationResult> CallAsync(int id, string? key = null) =>
        CallAsync(_host!, id, key);

    private static ValueTask<InvocationResult> CallAsync(
        PostgresHost host,
        int id,
        string? key = null,
        string app = "shop"
    ) =>
        host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(
                new InvocationRequest($"{app}/order", SqlDatabase.Json(id)) { IdempotencyKey = key }
            );

    /// <summary>Waits until the mails exist, and checks that there is one for each order.</summary>
    private async Task AssertMailedAsync(params int[] ids)
    {
        await Eventually.HoldsAsync(async () => await CountAsync("mails") >= ids.Length);

        var sent = await SqlDatabase.RunAsync(
            _database,
            "SELECT array_agg(id ORDER BY id) FROM mails"
        );
        Assert.Equal(ids, (int[])sent!);
    }

    private Task<long> CountAsync(string table) => SqlDatabase.CountAsync(_database, table);

    private static Task InsertAsync(NpgsqlTransaction sql, int id) =>
        RunAsync(sql, $"INSERT INTO orders VALUES ({id}, 'tea')");

    private static async Task RunAsync(NpgsqlTransaction sql, string text)
    {
        await using var command = new NpgsqlCommand(text, sql.Connection, sql);
        await command.ExecuteNonQueryAsync();
    }
}
