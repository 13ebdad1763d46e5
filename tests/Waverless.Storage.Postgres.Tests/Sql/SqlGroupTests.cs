using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Kv.Logs;
using Waverless.Sql;

namespace Waverless.Storage.Postgres.Sql;

public sealed class SqlGroupTests : IAsyncDisposable
{
    private const string Tables = """
        CREATE TABLE seen (id integer, value text, xact bigint DEFAULT txid_current());
        CREATE TABLE changes (name text, value text);
        CREATE FUNCTION apply() RETURNS trigger LANGUAGE plpgsql AS
            'BEGIN PERFORM set_config(NEW.name, NEW.value, true); RETURN NULL; END';
        CREATE TRIGGER apply AFTER INSERT ON changes FOR EACH ROW EXECUTE FUNCTION apply();
        CREATE TABLE late (id integer);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
            $$BEGIN INSERT INTO seen VALUES (NEW.id, current_setting('shop.tenant')); RETURN NULL; END$$;
        CREATE CONSTRAINT TRIGGER note AFTER INSERT ON late INITIALLY DEFERRED
            FOR EACH ROW EXECUTE FUNCTION note();
        """;

    private readonly string _database = SharedServer.NewSchema();
    private PostgresHost? _host;

    private FunctionConnections Connections =>
        _host!.Services.GetRequiredService<ApplicationDatabase>().Connections;

    private SqlGroups Groups => Connections.GroupsOf("shop");

    public ValueTask DisposeAsync() => _host?.DisposeAsync() ?? default;

    [Theory]
    [InlineData("shop.tenant", "acme")]
    [InlineData("role", "pg_write_all_data")]
    [InlineData("session_authorization", "pg_write_all_data")]
    [InlineData("lock_timeout", "1h")]
    public async Task A_setting_of_a_trigger_ends_with_its_run(string name, string value)
    {
        await StartAsync();
        string Read(int id) =>
            $"INSERT INTO seen VALUES ({id}, concat(current_setting('{name}', true)))";
        List<GroupMember> members =
        [
            Member(Read(1)),
            Member($"INSERT INTO changes VALUES ('{name}', '{value}')", Read(2)),
            Member(Read(3)),
        ];

        // A busy server can exceed the time of a group.
        await Eventually.HoldsAsync(async () =>
            await new GroupTransaction(Connections, members).CommitAsync() is null
        );

        var seen = await SeenAsync();
        Assert.Equal([seen[0], value, seen[0]], seen);
    }

    [Fact]
    public async Task A_deferred_trigger_has_the_settings_of_its_run()
    {
        await StartAsync();

        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(id =>
                    QueueAsync(
                        $"INSERT INTO changes VALUES ('shop.tenant', '{id}')",
                        $"INSERT INTO late VALUES ({id})"
                    )
                )
        );

        Assert.Equal(Enumerable.Range(0, 8).Select(id => $"{id}"), await SeenAsync());
    }

    [Fact]
    public async Task A_pool_without_resets_keeps_the_settings_of_its_initializer()
    {
        await using var source = new NpgsqlDataSourceBuilder($"{_database};No Reset On Close=true")
            .UsePhysicalConnectionInitializer(
                _ => throw new NotSupportedException(),
                async connection =>
                {
                    await using var set = new NpgsqlCommand("SET shop.tenant = 'a'", connection);
                    await set.ExecuteNonQueryAsync();
                }
            )
            .Build();
        await StartAsync(source);

        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(_ =>
                    QueueAsync("INSERT INTO seen VALUES (1, current_setting('shop.tenant'))")
                )
        );

        Assert.Equal(Enumerable.Repeat("a", 8), await SeenAsync());
        await _host!.DisposeAsync();
        _host = null;
    }

    [Theory]
    [InlineData(SqlGroups.StatementsMax, 0)]
    [InlineData(1, SqlGroups.BytesMax)]
    public async Task A_full_group_takes_no_further_run(int statements, int bytes)
    {
        await StartAsync();
        var commit = new StagedCommit(0, new byte[bytes]);

        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(id =>
                    Member([.. Enumerable.Repeat($"INSERT INTO seen VALUES ({id})", statements)])
                        .CommitAsync(null, commit)
                )
        );

        Assert.Equal(
            0L,
            await SqlDatabase.RunAsync(
                _database,
                "SELECT count(DISTINCT id) - count(DISTINCT xact) FROM seen"
            )
        );
    }

    [Fact]
    public async Task A_slow_run_keeps_the_next_runs_of_its_function_out_of_groups()
    {
        await StartAsync();

        var outcome = await Member("INSERT INTO seen SELECT 1 FROM pg_sleep(20)")
            .CommitAsync(null, default);

        Assert.Equal(LogOutcome.TransactionFailed, outcome);
        Assert.Equal(
            SqlGroups.SeparateRuns,
            Enumerable.Range(0, 1_000).Count(_ => !Groups.Admit("run"))
        );
    }

    [Fact]
    [ExpectsLog(LogId.EventTaskFailed)]
    public async Task An_unexpected_failure_shows_in_health_and_leaves_no_run_waiting()
    {
        await StartAsync();

        var outcome = await new GroupMember(Groups, "run", null!).CommitAsync(null, default);
        await QueueAsync("INSERT INTO seen VALUES (1, 'next')");

        Assert.Equal(LogOutcome.Unknown, outcome);
        Assert.Contains(_host!.Node.Health.Failing, work => work.Subject is "queued SQL");
        Assert.Equal(["next"], await SeenAsync());
    }

    private GroupMember Member(params string[] statements) =>
        new(Groups, "run", [.. statements.Select(sql => new QueuedStatement(new(sql), []))]);

    private Task<string> QueueAsync(params string[] statements) =>
        _host!.TextOfAsync("shop/run", new Work(statements));

    private async Task<string[]> SeenAsync() =>
        (string[])
            (
                await SqlDatabase.RunAsync(
                    _database,
                    "SELECT array_agg(value ORDER BY id) FROM seen"
                )
            )!;

    private async Task StartAsync(NpgsqlDataSource? source = null)
    {
        await SqlDatabase.RunAsync(_database, Tables);
        _host = await PostgresHost.StartAsync(w =>
            (source is null ? w.UsePostgres(_database) : w.UsePostgres(source)).AddFunction(
                "shop/run",
                (Work work, ISqlQueue sql) =>
                    Array.ForEach(work.Statements, one => sql.AddRaw(one)),
                f => f.Rpc()
            )
        );
    }

    private sealed record Work(string[] Statements);
}
