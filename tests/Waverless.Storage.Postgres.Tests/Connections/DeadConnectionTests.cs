using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Connections;

public sealed class DeadConnectionTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [ExpectsLog(LogId.StepRetried)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_that_has_died_in_the_pool_costs_no_request(bool isClosed)
    {
        Requires.Unix("the socket of the server");
        var (database, name, runs) = (SharedServer.NewSchema(), SharedServer.NewName(), 0);
        await SqlDatabase.RunAsync(database, "CREATE TABLE seen (n integer)");
        using var relay = new CountingRelay(database);
        await using var host = await PostgresHost.StartAsync(
            $"{(isClosed ? database : relay.ConnectionString)};Application Name={name}",
            w =>
                w.AddFunction("shop/add", (NpgsqlTransaction sql) => InsertAsync(sql))
                    .AddFunction("shop/idle", (NpgsqlTransaction sql) => "")
                    .AddWorkflow(
                        "shop/flow",
                        async (WorkflowContext flow, string _) =>
                            await flow.Step(
                                "add",
                                () =>
                                    InsertAsync(
                                        flow.Services.GetRequiredService<NpgsqlTransaction>()
                                    )
                            ),
                        f => f.Retry(attempts: 1)
                    )
        );
        await host.TextOfAsync("shop/add");

        await BreakAsync();
        await host.TextOfAsync("shop/add");
        Assert.Equal(3, runs);

        await BreakAsync();
        await host.TextOfAsync("shop/idle");

        await BreakAsync();
        Assert.True((await host.Store("new").SetTextAsync("k", "v", ct: Ct)).IsCommitted);

        await BreakAsync();
        await host.Store("new").EraseAsync("k", Ct);

        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var id = await workflows.StartAsync("shop/flow", ct: Ct);
        Assert.Null((await workflows.WaitAsync("shop/flow", id, Ct))!.Error);
        Assert.Equal(3, await SqlDatabase.CountAsync(database, "seen"));

        async Task<string> InsertAsync(NpgsqlTransaction sql)
        {
            runs++;
            try
            {
                return await SqlDatabase.RunAsync(sql, "INSERT INTO seen VALUES (1)");
            }
            catch (NpgsqlException)
            {
                throw new InvalidOperationException("An error without its cause.");
            }
        }

        async Task BreakAsync()
        {
            relay.Expire();
            await SqlDatabase.RunAsync(
                database,
                $"""
                SELECT count(pg_terminate_backend(pid, 60000)) FROM pg_stat_activity
                WHERE split_part(application_name, ' ', 1) = '{name}' AND {isClosed}
                """
            );
        }
    }

    [FullRunFact]
    [ExpectsLog(LogId.FunctionThrew, LogId.StepRetried, LogId.WorkflowFailed)]
    public async Task A_first_statement_that_always_breaks_its_connection_fails()
    {
        Requires.Unix("the socket of the server");
        var (pools, runs, database) = (0, 0, SharedServer.NewSchema());
        using var relay = new CountingRelay(database);
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(
                    database,
                    o =>
                        o.ConfigureDataSource(builder =>
                        {
                            if (++pools == 2)
                            {
                                builder.ConnectionStringBuilder.ConnectionString =
                                    relay.ConnectionString;
                            }
                        })
                )
                .AddFunction("shop/break", (NpgsqlTransaction sql) => BreakAsync(sql))
                .AddWorkflow(
                    "shop/flow",
                    async (WorkflowContext flow, string _) =>
                        await flow.Step(
                            "break",
                            () => BreakAsync(flow.Services.GetRequiredService<NpgsqlTransaction>())
                        ),
                    f => f.Retry(attempts: 1)
                )
        );

        Assert.Equal(InvocationStatus.Unavailable, (await host.CallAsync("shop/break")).Status);
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var id = await workflows.StartAsync("shop/flow", ct: Ct);
        Assert.NotNull((await workflows.WaitAsync("shop/flow", id, Ct))!.Error);
        Assert.Equal(2, runs);

        Task<string> BreakAsync(NpgsqlTransaction sql)
        {
            runs++;
            relay.Expire();
            return SqlDatabase.RunAsync(sql, "SELECT 1");
        }
    }

    [FullRunFact]
    public async Task A_timeout_while_connecting_is_an_outage()
    {
        var pools = 0;
        Func<Task> connect = () => Task.CompletedTask;
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(
                    SharedServer.NewSchema(),
                    o =>
                        o.ConfigureDataSource(builder =>
                        {
                            // The second pool is that of the functions.
                            if (++pools == 2)
                            {
                                builder.UsePhysicalConnectionInitializer(_ => { }, _ => connect());
                            }
                        })
                )
                .AddFunction("shop/idle", (NpgsqlTransaction sql) => "")
        );

        foreach (
            var error in new Exception[]
            {
                new TimeoutException(),
                new OperationCanceledException(),
            }
        )
        {
            connect = () => Task.FromException(error);
            Assert.Equal(InvocationStatus.Unavailable, (await host.CallAsync("shop/idle")).Status);
        }

        connect = () => Task.CompletedTask;
        await host.TextOfAsync("shop/idle");
    }

    [DeepRunFact]
    public async Task A_deadline_that_passes_while_connecting_is_an_outage()
    {
        var role = await SharedServer.NewRoleAsync();
        await SqlDatabase.RunAsync(
            SharedServer.Server.ConnectionString,
            $"ALTER ROLE {role} CONNECTION LIMIT 0"
        );
        var pools = 0;
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(
                    SharedServer.NewSchema(),
                    o =>
                        o.ConfigureDataSource(builder =>
                        {
                            if (++pools == 2)
                            {
                                builder.ConnectionStringBuilder.Username = role;
                            }
                        })
                )
                .AddFunction(
                    "shop/idle",
                    (NpgsqlTransaction sql) => "",
                    f => f.Timeout(TimeSpan.FromSeconds(3))
                )
        );

        Assert.Equal(InvocationStatus.Unavailable, (await host.CallAsync("shop/idle")).Status);
    }
}
