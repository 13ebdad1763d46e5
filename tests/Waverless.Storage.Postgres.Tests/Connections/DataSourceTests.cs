using System.Transactions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Npgsql;
using NpgsqlTypes;
using Waverless.Cluster;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>Nodes that use the application's data source.</summary>
public sealed class DataSourceTests
{
    private readonly string _database = SharedServer.NewSchema();

    public enum Mood
    {
        Glad,
        Sad,
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [InlineData("argument")]
    [InlineData("service")]
    [InlineData("service with the same connection string")]
    [InlineData("keyed service")]
    [InlineData("callback")]
    public async Task Functions_have_the_type_mappings_of_the_application(string way)
    {
        var mood = SharedServer.NewName();
        await SqlDatabase.RunAsync(_database, $"CREATE TYPE {mood} AS ENUM ('glad', 'sad')");
        void Map(NpgsqlDataSourceBuilder builder) =>
            builder.EnableDynamicJson().MapEnum<Mood>(mood);
        var builder = new NpgsqlDataSourceBuilder(_database);
        Map(builder);
        await using var source = builder.Build();
        await using var host = await PostgresHost.StartAsync(waverless =>
        {
            _ = way.StartsWith("service", StringComparison.Ordinal)
                ? waverless.Services.AddSingleton(source)
                : waverless.Services.AddKeyedSingleton("shop", source);
            _ = way switch
            {
                "argument" => waverless.UsePostgres(source),
                "service" => waverless.UsePostgres(),
                "keyed service" => waverless.UsePostgres(options =>
                    options.UseDataSource(services =>
                        services.GetRequiredKeyedService<NpgsqlDataSource>("shop")
                    )
                ),
                "callback" => waverless.UsePostgres(
                    _database,
                    options => options.ConfigureDataSource(Map)
                ),
                _ => waverless.UsePostgres(_database),
            };
            waverless.AddFunction(
                "shop/map",
                async (NpgsqlTransaction sql) =>
                {
                    await using var command = new NpgsqlCommand(
                        "SELECT $1::text || ($2 ->> 'a')",
                        sql.Connection
                    );
                    command.Parameters.Add(new() { Value = Mood.Sad });
                    command.Parameters.Add(
                        new()
                        {
                            Value = new Dictionary<string, int> { ["a"] = 1 },
                            NpgsqlDbType = NpgsqlDbType.Jsonb,
                        }
                    );
                    return $"{await command.ExecuteScalarAsync()}";
                },
                f => f.Post()
            );
        });
        Assert.Equal("sad1", await host.TextOfAsync("shop/map"));
    }

    [Fact]
    public async Task A_data_source_for_another_database_is_not_used()
    {
        var other = SharedServer.NewSchema();
        await using var source = NpgsqlDataSource.Create(other);
        await using var host = await PostgresHost.StartAsync(
            _database,
            w => w.AddSqlFunction().Services.AddSingleton(source)
        );
        Assert.Equal(
            await SqlDatabase.RunAsync(_database, "SHOW search_path"),
            await host.SqlAsync("SHOW search_path")
        );
        Assert.Contains(
            host.Log,
            line => line.Contains("connection string differs", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_URL_works_even_if_the_data_source_of_the_application_cannot_parse_URLs()
    {
        var (server, schema) = (SharedServer.Server, SharedServer.NewName());
        var url =
            $"postgres://postgres:s3cret@/postgres?host={server.Folder}&port={server.Port}&schema={schema}";
        await using var host = await PostgresHost.StartAsync(
            url,
            w => w.AddSqlFunction().Services.AddSingleton(_ => NpgsqlDataSource.Create(url))
        );
        Assert.Equal(schema, await host.SqlAsync("SELECT current_schema()"));
        Assert.DoesNotContain(host.Log, line => line.Contains("s3cret", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("")]
    [InlineData(";No Reset On Close=true")]
    public async Task The_application_gets_its_connections_back_unchanged(string more)
    {
        var database = $"{_database};Maximum Pool Size=8{more}";
        await using var source = NpgsqlDataSource.Create(database);
        await using (
            var host = await PostgresHost.StartAsync(w => w.UsePostgres(source).AddSqlFunction())
        )
        {
            await host.SqlAsync("SELECT 1");
        }

        const string Settings =
            "SELECT current_setting('search_path') || current_setting('enable_seqscan')";
        var expected = await SqlDatabase.RunAsync(_database, Settings);
        foreach (var connection in await OpenAsync(source, 8))
        {
            await using (connection)
            {
                await using var command = new NpgsqlCommand(Settings, connection);
                Assert.Equal(expected, await command.ExecuteScalarAsync(Ct));
            }
        }
    }

    [FullRunFact]
    public async Task The_node_commits_and_renews_its_lease_while_the_application_exhausts_the_pool()
    {
        await using var source = NpgsqlDataSource.Create($"{_database};Maximum Pool Size=8");
        await using var host = await PostgresHost.StartAsync(w => w.UsePostgres(source));
        await host.Store("shop").SetTextAsync("tea", "1", Ct);
        var all = await OpenAsync(source, 6);
        var beat = await SqlDatabase.RunAsync(_database, "SELECT beat FROM wv_node");
        Assert.True((await host.Store("shop").SetTextAsync("tea", "2", Ct)).IsCommitted);
        await SqlDatabase.WaitAsync(_database, $"SELECT beat > {beat} FROM wv_node");
        all.ForEach(connection => connection.Dispose());
    }

    [Fact]
    public async Task All_calls_commit_when_there_are_more_calls_than_connections()
    {
        await using var source = NpgsqlDataSource.Create($"{_database};Maximum Pool Size=8");
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(source).AddSqlFunction()
        );
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        await Task.WhenAll(
            Enumerable
                .Range(0, 40)
                .Select(id => host.SqlAsync($"INSERT INTO orders VALUES ({id}, 'tea')"))
        );
        Assert.Equal(40, await SqlDatabase.CountAsync(_database, "orders"));
    }

    [FullRunFact]
    public async Task A_transaction_scope_of_the_caller_does_not_roll_back_a_commit()
    {
        await using (var host = await PostgresHost.StartAsync(_database, w => w.AddSqlFunction()))
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await host.Store("shop").OutsideTransaction().SetTextAsync("tea", "1", Ct);
            await host.SqlAsync("SELECT 1");
        }

        await using var next = await PostgresHost.StartAsync(_database);
        Assert.Equal("1", await next.Store("shop").GetTextAsync("tea", Ct));
        Assert.Equal("SELECT 1", await next.Store("shop").GetTextAsync("last", Ct));
    }

    [Fact]
    public async Task A_query_of_a_function_works_after_a_column_was_added()
    {
        await using var host = await PostgresHost.StartAsync(_database, w => w.AddSqlFunction());
        await SqlDatabase.RunAsync(_database, "CREATE TABLE t AS SELECT 7 AS a");
        for (var i = 0; i < 6; i++)
        {
            await SqlDatabase.RunAsync(
                _database,
                i == 5 ? "ALTER TABLE t ADD b integer" : "SELECT"
            );
            Assert.Equal("7", await host.SqlAsync("SELECT * FROM t"));
        }
    }

    [DeepRunFact]
    [ExpectsLog(LogId.DatabaseUnreachable, LogId.FunctionThrew)]
    public async Task The_node_and_its_functions_use_a_password_that_has_changed()
    {
        using var server = PostgresServer.Start("fsync=off");
        var rules = Path.Combine(server.Data, "pg_hba.conf");
        await File.WriteAllTextAsync(
            rules,
            "local all app scram-sha-256\nlocal all all trust\n",
            Ct
        );
        await SqlDatabase.RunAsync(
            server.ConnectionString,
            "CREATE ROLE app LOGIN SUPERUSER PASSWORD 'one'; SELECT pg_reload_conf()"
        );
        var password = "one";
        await using var source = new NpgsqlDataSourceBuilder(
            $"{server.ConnectionString};Username=app"
        )
            .UsePasswordProvider(_ => password, (_, _) => new(password))
            .Build();
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(source).AddSqlFunction()
        );
        await host.SqlAsync("SELECT 1");
        await SqlDatabase.RunAsync(server.ConnectionString, "ALTER ROLE app PASSWORD 'two'");
        password = "two";
        await SqlDatabase.RunAsync(
            server.ConnectionString,
            "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = 'app'"
        );
        await Eventually.HoldsAsync(async () =>
            (await host.CallAsync("shop/sql", new SqlFunction.Input("SELECT 2"))).IsCompleted
        );
        Assert.Equal("SELECT 2", await host.Store("shop").GetTextAsync("last", Ct));
    }

    [Theory]
    [InlineData("Maximum Pool Size=7", "expected at least 8")]
    [InlineData("Multiplexing=true", "Multiplexing")]
    public async Task A_data_source_that_cannot_be_shared_is_rejected(string setting, string hint)
    {
        await using var source = NpgsqlDataSource.Create($"{_database};{setting}");
        Assert.Contains(
            hint,
            await PostgresHost.RefusalAsync(w => w.UsePostgres(source)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Missing_and_contradictory_settings_are_rejected()
    {
        await using var source = NpgsqlDataSource.Create(_database);
        (Action<IWaverlessBuilder> Configure, string Hint)[] cases =
        [
            (w => w.UsePostgres(), "is not set"),
            (
                w => w.UsePostgres(source, o => o.ConnectionString = _database),
                "and also 'Waverless:Postgres:ConnectionString'"
            ),
            (
                w => w.UsePostgres(source, o => o.ConfigureDataSource(_ => { })),
                "and also ConfigureDataSource"
            ),
            (
                w => w.UsePostgres($"{_database};Minimum Pool Size=200"),
                "settings for PostgreSQL are invalid"
            ),
            (w => w.UsePostgres($"{_database};Database=missing"), "\"missing\" does not exist"),
            (
                w => w.UsePostgres(_database, o => o.Address = "host:99999"),
                "a port from 1 to 65535"
            ),
        ];
        foreach (var (configure, hint) in cases)
        {
            Assert.Contains(
                hint,
                await PostgresHost.RefusalAsync(configure),
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public async Task Settings_are_read_from_configuration_and_an_unknown_key_stops_the_start()
    {
        var schema = SharedServer.NewName();
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
                new Dictionary<string, string?>
                {
                    ["Waverless:Postgres:ConnectionString"] = _database,
                    ["Waverless:Postgres:Schema"] = schema,
                }
            )
            .Build();
        await (await StartAsync()).DisposeAsync();
        Assert.Equal(1, await SqlDatabase.CountAsync(_database, $"{schema}.wv_node"));

        configuration["Waverless:Postgres:Adress"] = "x";
        var refusal = await Assert.ThrowsAsync<OptionsValidationException>(StartAsync);
        Assert.Contains("Did you mean 'Address'?", refusal.Message, StringComparison.Ordinal);

        Task<PostgresHost> StartAsync() =>
            PostgresHost.StartAsync(w =>
                w.UsePostgres().Services.AddSingleton<IConfiguration>(configuration)
            );
    }

    [Theory]
    [InlineData("Roles:0=master Roles:1=meta Tags:0=a Tags:1=b")]
    [InlineData("Roles=master,meta Tags=a,b")]
    public void Roles_and_tags_are_read_from_a_list_or_from_one_value(string settings)
    {
        var configuration = new ConfigurationBuilder()
            .AddCommandLine([.. settings.Split(' ').Select(one => $"Waverless:Postgres:{one}")])
            .Build();
        var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration);
        services.AddWaverless(waverless => waverless.UsePostgres());
        using var provider = services.BuildServiceProvider();

        var options = provider.GetRequiredService<IOptions<PostgresOptions>>().Value;

        Assert.Equal(NodeRoles.Master | NodeRoles.Meta, options.Roles);
        Assert.Equal(["a", "b"], options.Tags);
    }

    private static async Task<List<NpgsqlConnection>> OpenAsync(NpgsqlDataSource source, int count)
    {
        List<NpgsqlConnection> all = [];
        while (all.Count < count)
        {
            all.Add(await source.OpenConnectionAsync(Ct));
        }

        return all;
    }
}
