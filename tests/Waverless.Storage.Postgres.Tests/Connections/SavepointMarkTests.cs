using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Invocations;

namespace Waverless.Storage.Postgres.Connections;

public sealed class SavepointMarkTests
{
    [Fact]
    public async Task A_function_that_catches_an_error_of_the_savepoint_runs_again_without_it()
    {
        var statement = "SELECT";
        await using var host = await PostgresHost.StartAsync(
            SharedServer.NewSchema(),
            w =>
                w.AddFunction(
                    "shop/run",
                    async (NpgsqlTransaction sql) =>
                        (
                            await Record.ExceptionAsync(() => SqlDatabase.RunAsync(sql, statement))
                        )?.Message
                        ?? "done"
                )
        );
        await host.TextOfAsync("shop/run");

        statement = "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE";

        Assert.Equal("done", await host.TextOfAsync("shop/run"));
    }

    [FullRunFact]
    public async Task A_function_behind_a_savepoint_has_the_results_of_a_plain_transaction()
    {
        Requires.Unix("the socket of the server");
        using var relay = new CountingRelay(SharedServer.NewSchema());
        await using var host = await PostgresHost.StartAsync(
            relay.ConnectionString,
            w => w.AddSqlFunction()
        );

        // The first run sets its label, and the second has that of its connection.
        var label = await host.SqlAsync("SHOW application_name");
        Assert.Contains(" wv:", label);
        Assert.Equal(label, await host.SqlAsync("SHOW application_name"));
        await CheckAsync();

        Assert.Equal(
            "serializable",
            await host.SqlAsync(
                "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SHOW transaction_isolation"
            )
        );

        // The function now runs without a savepoint.
        await CheckAsync();

        async Task CheckAsync()
        {
            foreach (var sql in (string[])["ROLLBACK AND CHAIN", "COMMIT; BEGIN"])
            {
                var result = await host.CallAsync("shop/sql", new SqlFunction.Input(sql));
                Assert.Equal(InvocationStatus.Failed, result.Status);
                Assert.Contains("ended its database transaction", result.Error);
            }

            relay.Expire();
            Assert.Equal("1", await host.SqlAsync("SELECT 1"));
        }
    }
}
