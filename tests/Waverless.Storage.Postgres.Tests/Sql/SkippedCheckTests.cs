using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Hosting.Cluster;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Busy functions, which skip the check before their commit.</summary>
public sealed class SkippedCheckTests
{
    private const string Insert = "INSERT INTO orders VALUES (1, 'tea')";

    private readonly string _database = SharedServer.NewSchema();
    private int _runs;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [InlineData(Insert, 1, null)]
    [InlineData(Insert + "; SET LOCAL search_path = ''", 1, null)]
    [InlineData(Insert + "; CREATE TEMPORARY TABLE wv_log (x integer) ON COMMIT DROP", 1, null)]
    [InlineData(Insert + "; SET LOCAL ROLE pg_monitor", 2, null)]
    [InlineData("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; " + Insert, 2, null)]
    [InlineData(Insert + "; INSERT INTO lines VALUES (9)", 1, "lines_number_fkey")]
    [InlineData(Insert + "; SELECT 1/0", 1, "savepoint")]
    [InlineData(Insert + "; ROLLBACK AND CHAIN", 1, "ended its database transaction")]
    public async Task The_result_is_the_same_as_with_the_check(string sql, int runs, string? error)
    {
        await using var host = await StartAsync();
        await using var other = await MakeBusyAsync(host);
        var result = await CallAsync(host, sql);
        Assert.True(result.IsCompleted == error is null, result.Error);
        Assert.Contains(error ?? "", result.Error ?? "", StringComparison.Ordinal);
        Assert.Equal(runs, _runs);
        Assert.Equal(error is null ? 1 : 0, await SqlDatabase.CountAsync(_database, "orders"));
        Assert.Equal(error is null ? sql : null, await host.Store("shop").GetTextAsync("last", Ct));
    }

    [Fact]
    public async Task A_deferred_constraint_that_waits_for_a_row_gives_up_its_reservation()
    {
        await using var host = await StartAsync();
        await using var other = await MakeBusyAsync(host);
        await SqlDatabase.RunAsync(_database, Insert);
        await using var holder = await other.BeginTransactionAsync(Ct);
        await SqlDatabase.RunAsync(holder, "SELECT id FROM orders FOR UPDATE");
        var calling = CallAsync(host, "INSERT INTO lines VALUES (1)");
        await Eventually.HoldsAsync(() => _runs == 2);
        Assert.True((await host.Store("shop").SetTextAsync("last", "other", Ct)).IsCommitted);
        await holder.CommitAsync(Ct);
        Assert.True((await calling).IsCompleted);
        Assert.Equal(1, await SqlDatabase.CountAsync(_database, "lines"));
    }

    [DeepRunTheory]
    [Alone]
    [InlineData("pg_terminate_backend(pg_backend_pid()), pg_sleep(1)", 2)]
    [InlineData("pg_sleep(3.3)", 1)]
    public async Task A_commit_without_a_response_takes_effect_once(string fault, int runs)
    {
        await using var host = await StartAsync();
        await using var other = await MakeBusyAsync(host);
        await SqlDatabase.RunAsync(
            _database,
            $"""
            CREATE SEQUENCE runs;
            CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN PERFORM {fault}; RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER fault AFTER INSERT ON orders INITIALLY DEFERRED
                FOR EACH ROW WHEN (nextval('runs') = 1) EXECUTE FUNCTION fault()
            """
        );
        var result = await CallAsync(host, Insert);
        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal(runs, _runs);
        Assert.Equal(1, await SqlDatabase.CountAsync(_database, "orders"));
        Assert.Equal(Insert, await host.Store("shop").GetTextAsync("last", Ct));
    }

    [FullRunTheory]
    [InlineData("22P02", "waverless: the commit was not staged")]
    [InlineData("42704", "waverless: the function has ended its transaction")]
    public async Task A_trigger_whose_error_resembles_the_check_fails_once(
        string state,
        string text
    )
    {
        await using var host = await StartAsync();
        await using var other = await MakeBusyAsync(host);
        await SqlDatabase.RunAsync(
            _database,
            $"""
            CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql
                AS $$BEGIN RAISE '{text}' USING ERRCODE = '{state}'; END$$;
            CREATE CONSTRAINT TRIGGER fault AFTER INSERT ON orders INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION fault()
            """
        );
        var result = await CallAsync(host, Insert);
        Assert.Contains(text, result.Error);
        Assert.Equal((InvocationStatus.Failed, 1), (result.Status, _runs));
    }

    private static Task<InvocationResult> CallAsync(PostgresHost host, string sql) =>
        host.CallAsync("shop/sql", new SqlFunction.Input(sql)).AsTask();

    private static async ValueTask<NpgsqlConnection> MakeBusyAsync(PostgresHost host)
    {
        var connections = (
            (PostgresCluster)host.Services.GetRequiredService<ISharedDatabase>()
        ).Functions!;
        connections.PolicyOf(new("shop", "sql")).Allow();
        var slot = new ConnectionSlot(new("shop", "other"));
        await connections.OpenAsync(
            slot,
            connections.Node.Sources.Functions.CreateConnection(),
            Ct
        );
        return slot.Connection!;
    }

    private async Task<PostgresHost> StartAsync()
    {
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        var host = await PostgresHost.StartAsync(
            _database,
            w =>
                w.AddFunction(
                    "shop/sql",
                    async (
                        SqlFunction.Input input,
                        NpgsqlTransaction sql,
                        FunctionContext context
                    ) =>
                    {
                        Interlocked.Increment(ref _runs);
                        await context.SetTextAsync("last", input.Sql);
                        await Record.ExceptionAsync(() => SqlDatabase.RunAsync(sql, input.Sql));
                    },
                    f => f.Post().Writes("last")
                )
        );
        await host.Store("shop").SetTextAsync("first", "1", Ct);
        return host;
    }
}
