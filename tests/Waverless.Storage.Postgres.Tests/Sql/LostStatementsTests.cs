using Npgsql;
using Waverless.Kv;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Connections whose prepared statements the server has dropped.</summary>
public sealed class LostStatementsTests
{
    private const string Insert = "INSERT INTO orders SELECT count(*), 'tea' FROM orders";

    private readonly string _database = SharedServer.NewSchema();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("")]
    [InlineData(";Max Auto Prepare=20;Auto Prepare Min Usages=1")]
    public async Task Calls_after_a_deallocation_take_effect_once(string settings)
    {
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        await using var host = await PostgresHost.StartAsync(
            _database + settings,
            w => w.AddSqlFunction()
        );
        await host.SqlAsync(Insert);
        await host.SqlAsync(Insert);
        await host.SqlAsync("DEALLOCATE ALL");
        await host.SqlAsync(Insert);
        await host.SqlAsync(Insert);
        Assert.Equal(4, await SqlDatabase.CountAsync(_database, "orders"));
        Assert.Equal(Insert, await host.Store("shop").GetTextAsync("last", Ct));
    }

    [Fact]
    public async Task The_node_does_not_reuse_a_connection_without_its_statements()
    {
        await using var source = NpgsqlDataSource.Create(_database);
        await using var quota = new ConnectionQuota(source, 1, null);
        await RunAsync("SELECT 1");
        await RunAsync("DEALLOCATE ALL");
        await Assert.ThrowsAsync<StorageException>(() => RunAsync("SELECT 1"));
        await RunAsync("SELECT 1");

        Task RunAsync(string sql) =>
            quota.RunAsync(
                (session, ct) =>
                    new Session(session.Connection, null, true).ExecuteAsync(ct, Statement.Of(sql)),
                Timeout.InfiniteTimeSpan,
                Ct
            );
    }

    [Fact]
    public async Task An_unknown_name_in_EXECUTE_is_not_a_lost_statement()
    {
        var error = await Assert.ThrowsAsync<PostgresException>(() =>
            SqlDatabase.RunAsync(_database, "EXECUTE report_p1")
        );
        Assert.False(PreparedStatements.AreLost(error));
    }
}
