using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Steps of workflows whose SQL is committed together with their results.</summary>
public sealed class WorkflowSqlTests : IAsyncDisposable
{
    private const string Function = "shop/flow";

    private readonly string _database = SharedServer.NewSchema();
    private PostgresHost? _host;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await _host.DisposeAsync();
        }
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task Rows_of_a_step_commit_before_the_next_step_and_failed_attempts_roll_back()
    {
        var attempts = 0;
        var workflow = await RunAsync(async flow =>
        {
            await flow.Step(
                "insert",
                async () =>
                {
                    await InsertAsync(flow, ++attempts);
                    Assert.True(attempts > 1);
                }
            );
            return await flow.Step("count", CountAsync);
        });

        Assert.Equal(("1", 2), (workflow.Result?.Text, attempts));
        Assert.Equal(2, await SqlDatabase.RunAsync(_database, "SELECT sum(id)::int FROM orders"));
    }

    [FullRunFact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task A_step_that_times_out_during_a_statement_releases_its_rows_for_the_retry()
    {
        var inserts = 0;
        var workflow = await RunAsync(async flow =>
        {
            await flow.Step(
                "insert",
                async () =>
                {
                    await InsertAsync(flow, 1);
                    await SqlDatabase.RunAsync(
                        flow.Services.GetRequiredService<NpgsqlTransaction>(),
                        $"SELECT pg_sleep({(++inserts == 1 ? 600 : 0)})"
                    );
                },
                new StepOptions { Timeout = TimeSpan.FromSeconds(1) }
            );
            return await flow.Step("count", CountAsync);
        });

        Assert.Equal("1", workflow.Result?.Text);
    }

    [Theory]
    [InlineData("WRITE")]
    [InlineData("ONLY")]
    public async Task A_step_that_changes_no_row_is_committed(string mode)
    {
        var channel = SharedServer.NewName();
        await using var listener = new NpgsqlConnection($"{_database};Pooling=false");
        await listener.OpenAsync(Ct);
        await using var listen = new NpgsqlCommand($"LISTEN {channel}", listener);
        await listen.ExecuteNonQueryAsync(Ct);

        await RunAsync(async flow =>
        {
            await flow.Step(
                "notify",
                () =>
                    SqlDatabase.RunAsync(
                        flow.Services.GetRequiredService<NpgsqlTransaction>(),
                        $"SET TRANSACTION READ {mode}; NOTIFY {channel}"
                    )
            );
            return 0;
        });

        Assert.True(await listener.WaitAsync(TimeSpan.FromSeconds(30), Ct));
    }

    [Fact]
    public async Task More_steps_than_connections_can_run_at_the_same_time()
    {
        var workflow = await RunAsync(async flow =>
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 80)
                    .Select(i =>
                        flow.Step(i % 2 == 0 ? "same" : $"{i}", () => InsertAsync(flow, i))
                    )
            );
            return await flow.Step("count", CountAsync);
        });

        Assert.Equal(("80", null), (workflow.Result?.Text, workflow.Error));
    }

    [Theory, InlineData("new"), InlineData("known")]
    public async Task A_step_that_blocks_for_the_row_of_a_parallel_step_lets_that_step_commit(
        string name
    )
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var locked = new ManualResetEventSlim();
        async Task HoldAsync(WorkflowContext flow)
        {
            await started.Task;
            await InsertAsync(flow, 2);
            locked.Set();
        }

        Task<int> Block(WorkflowContext flow)
        {
            started.TrySetResult();
            locked.Wait(Ct);
            var sql = flow.Services.GetRequiredService<NpgsqlTransaction>();
            using var insert = new NpgsqlCommand(
                "INSERT INTO orders VALUES (2, 'tea'), (3, 'tea') ON CONFLICT DO NOTHING",
                sql.Connection,
                sql
            );
            return Task.FromResult(insert.ExecuteNonQuery());
        }

        var workflow = await RunAsync(async flow =>
        {
            await flow.Step("known", () => InsertAsync(flow, 1));
            var holds = flow.Step("holds", () => HoldAsync(flow));
            var blocks = flow.Step(name, () => Block(flow));
            await Task.WhenAll(holds, blocks);
            return await blocks;
        });

        Assert.Equal(("1", 3), (workflow.Result?.Text, await CountAsync()));
    }

    [Fact]
    public async Task A_completed_step_is_not_repeated_if_the_node_stops_during_the_next_step()
    {
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task<long> CodeAsync(WorkflowContext flow)
        {
            await flow.Step("insert", () => InsertAsync(flow, 1));
            await flow.Step(
                "interrupted",
                async ct =>
                {
                    await InsertAsync(flow, 2);
                    await Task.Delay(entered.TrySetResult() ? Timeout.Infinite : 0, ct);
                }
            );
            return await flow.Step("count", CountAsync);
        }

        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        string id;
        await using (var first = await StartAsync(CodeAsync))
        {
            id = await WorkflowsOf(first).StartAsync(Function, ct: Ct);
            await entered.Task;
        }

        _host = await StartAsync(CodeAsync);
        var workflow = await WorkflowsOf(_host).WaitAsync(Function, id, Ct);

        Assert.Equal(("2", null), (workflow!.Result?.Text, workflow.Error));
    }

    [FullRunFact]
    public async Task Code_outside_of_steps_gets_no_transaction()
    {
        Exception? refusal = null;
        await RunAsync(flow =>
        {
            refusal = Record.Exception(flow.Services.GetRequiredService<NpgsqlTransaction>);
            return Task.FromResult(0L);
        });

        Assert.Contains("to the steps of workflows", refusal?.Message);
    }

    private static IWorkflows WorkflowsOf(PostgresHost host) =>
        host.Services.GetRequiredService<IWorkflows>();

    private static async Task InsertAsync(WorkflowContext flow, int id)
    {
        var sql = flow.Services.GetRequiredService<NpgsqlTransaction>();
        await using var insert = new NpgsqlCommand(
            $"INSERT INTO orders VALUES ({id}, 'tea')",
            sql.Connection,
            sql
        );
        await insert.ExecuteNonQueryAsync();
    }

    private Task<long> CountAsync() => SqlDatabase.CountAsync(_database, "orders");

    private Task<PostgresHost> StartAsync(Func<WorkflowContext, Task<long>> code) =>
        PostgresHost.StartAsync(
            _database,
            waverless =>
                waverless
                    .AddWorkflow(Function, (WorkflowContext flow, string _) => code(flow))
                    .Configure(options => options.DrainTimeout = TimeSpan.FromMilliseconds(100))
        );

    private async Task<Workflow> RunAsync(Func<WorkflowContext, Task<long>> code)
    {
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        _host = await StartAsync(code);
        var id = await WorkflowsOf(_host).StartAsync(Function, ct: Ct);
        return (await WorkflowsOf(_host).WaitAsync(Function, id, Ct))!;
    }
}
