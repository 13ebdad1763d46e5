using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Storage.Postgres.Transfer;

namespace Waverless.Storage.Postgres.Failures;

/// <summary>Rare errors of commits, of the start and of copies.</summary>
public sealed class ErrorTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_error_in_COMMIT_fails_the_function_and_stores_nothing(bool writesKey)
    {
        var database = SharedServer.NewSchema();
        await SqlDatabase.RunAsync(database, SqlDatabase.Tables);
        await using var host = await PostgresHost.StartAsync(
            database,
            w =>
                w.AddFunction(
                    "shop/order",
                    async (FunctionContext context) =>
                    {
                        // The server runs the query of such a cursor during the commit.
                        await SqlDatabase.RunAsync(
                            context.Services.GetRequiredService<NpgsqlTransaction>(),
                            """
                            INSERT INTO orders VALUES (0, 'tea');
                            DECLARE late CURSOR WITH HOLD FOR SELECT 1 / id FROM orders
                            """
                        );
                        if (writesKey)
                        {
                            await context.SetTextAsync("last", "0");
                        }
                    },
                    f => f.Post().Writes("last")
                )
        );
        var result = await host.CallAsync("shop/order");
        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("division by zero", result.Error);
        Assert.Null(await host.Store("shop").GetTextAsync("last", Ct));
        Assert.Equal(0, await SqlDatabase.CountAsync(database, "orders"));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task An_error_of_a_statement_is_a_failure_with_its_own_text()
    {
        await using var host = await PostgresHost.StartAsync(
            SharedServer.NewSchema(),
            w => w.AddSqlFunction()
        );
        (string Sql, string Error)[] cases =
        [
            ("SELECT $1::integer", "supplies 0 parameters"),
            ("DO $$BEGIN RAISE 'far away' USING ERRCODE='08001'; END$$", "far away"),
            ("DO $$BEGIN RAISE 'too much' USING ERRCODE='53400'; END$$", "too much"),
            ("SET TRANSACTION READ ONLY; CREATE TABLE notes ()", "cannot execute CREATE TABLE"),
            ("ROLLBACK AND CHAIN", "ended its database transaction"),
            ("COMMIT; BEGIN", "ended its database transaction"),
        ];

        foreach (var (sql, error) in cases)
        {
            var result = await host.CallAsync("shop/sql", new SqlFunction.Input(sql));
            Assert.Equal((sql, InvocationStatus.Failed), (sql, result.Status));
            Assert.Contains(error, result.Error);
        }

        Assert.Null(await host.Store("shop").GetTextAsync("last", Ct));
    }

    [Fact]
    public async Task The_savepoint_of_a_transaction_is_sent_with_its_first_statement()
    {
        var database = SharedServer.NewSchema();
        await using var host = await PostgresHost.StartAsync(
            database,
            w =>
                w.AddFunction(
                    "shop/state",
                    async (NpgsqlTransaction sql) =>
                        $"{await SqlDatabase.RunAsync(database, StateOf(sql.Connection!))}"
                )
        );

        // The first run shows that the function can have a savepoint.
        await host.TextOfAsync("shop/state");

        Assert.Equal("idle", await host.TextOfAsync("shop/state"));

        static string StateOf(NpgsqlConnection connection) =>
            $"SELECT state FROM pg_stat_activity WHERE pid = {connection.ProcessID}";
    }

    [Fact]
    public async Task Writing_a_key_in_a_read_only_transaction_fails_with_the_reason()
    {
        await using var host = await PostgresHost.StartAsync(
            SharedServer.NewSchema(),
            w => w.AddSqlFunction()
        );
        var result = await host.CallAsync(
            "shop/sql",
            new SqlFunction.Input("SET TRANSACTION READ ONLY")
        );
        Assert.Contains("has set READ ONLY", result.Error);
        Assert.Null(await host.Store("shop").GetTextAsync("last", Ct));
    }

    [Fact]
    [ExpectsLog(LogId.WaitingForDatabase)]
    public async Task A_starting_host_waits_for_its_database()
    {
        var role = await SharedServer.NewRoleAsync();
        var (name, database) = await SharedServer.NewDatabaseAsync();
        await SqlDatabase.RunAsync(
            database,
            $"ALTER DATABASE {name} OWNER TO {role}; ALTER ROLE {role} CONNECTION LIMIT 0"
        );
        var starting = Task.Run(() => PostgresHost.StartAsync($"{database};Username={role}"), Ct);
        var log = Path.Combine(SharedServer.Server.Folder, "log");
        await Eventually.HoldsAsync(async () =>
            (await File.ReadAllTextAsync(log, Ct)).Contains(
                $"connections for role \"{role}\"",
                StringComparison.Ordinal
            )
        );
        await SqlDatabase.RunAsync(database, $"ALTER ROLE {role} CONNECTION LIMIT -1");
        await using var host = await starting;
        Assert.Contains(
            host.Log,
            line => line.Contains("waiting for the database", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Attach_rejects_a_folder_without_a_store_and_detach_rejects_an_existing_store()
    {
        var (database, folder) = (
            SharedServer.NewSchema(),
            Directory.CreateTempSubdirectory("waverless-copy-")
        );
        var empty = await Assert.ThrowsAsync<StorageException>(() =>
            WaverlessPostgres.AttachAsync(folder.FullName, database, Ct)
        );
        await (await PostgresHost.StartSingleAsync(folder.FullName)).DisposeAsync();
        var used = await Assert.ThrowsAsync<StorageException>(() =>
            WaverlessPostgres.DetachAsync(database, folder.FullName, Ct)
        );
        folder.Delete(recursive: true);
        Assert.Contains("contains no store", empty.Message);
        Assert.Contains("already contains a store", used.Message);
    }
}
