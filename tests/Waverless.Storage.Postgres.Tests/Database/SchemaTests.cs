using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Storage.Postgres.Transfer;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Which cluster a host joins.</summary>
public sealed class SchemaTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_missing_database_is_reported_with_the_fix()
    {
        var missing = $"{SharedServer.NewSchema()};Database=missing";
        Assert.Matches(
            "missing.*CREATE DATABASE",
            await PostgresHost.RefusalAsync(w => w.UsePostgres(missing))
        );
    }

    [Fact]
    public async Task A_log_entry_of_new_tables_stores_a_repeated_value_once()
    {
        var database = SharedServer.NewSchema();
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(database).AddSqlFunction()
        );
        var (batch, random) = (new KvBatch(), new Random(1));
        for (var number = 0; number < 10; number++)
        {
            var value = new byte[1_000];
            random.NextBytes(value);
            batch.Set($"v_{number}", value);
        }

        await host.Store("shop").CommitAsync(batch, Ct);

        var stored = await SqlDatabase.RunAsync(
            database,
            "SELECT pg_column_size(batch) FROM wv_log WHERE length(batch) > 20000"
        );
        Assert.InRange(Assert.IsType<int>(stored), 10_000, 11_000);
    }

    [FullRunTheory]
    [InlineData("Café \"1\", $x")]
    [InlineData("public'; DROP")]
    public async Task A_configured_schema_is_created_and_logged(string name)
    {
        var (database, schema) = (SharedServer.NewSchema(), name + SharedServer.NewName());
        void Configure(IWaverlessBuilder w) =>
            w.UsePostgres(database, o => o.Schema = schema).AddSqlFunction();
        await using (var host = await PostgresHost.StartAsync(Configure))
        {
            await host.SqlAsync("SELECT 1");
            Assert.Contains(
                host.Log,
                line =>
                    line.Contains(
                        $"Created the new, empty cluster 'waverless' in the schema '{schema}'",
                        StringComparison.Ordinal
                    )
            );
        }

        await using var next = await PostgresHost.StartAsync(Configure);
        Assert.Equal("SELECT 1", await next.Store("shop").GetTextAsync("last", Ct));
        Assert.DoesNotContain(
            next.Log,
            line => line.Contains("Created the new", StringComparison.Ordinal)
        );
        Assert.Equal(
            true,
            await SqlDatabase.RunAsync(database, "SELECT to_regclass('wv_cluster') IS NULL")
        );
    }

    [Fact]
    public async Task A_missing_first_schema_is_created_instead_of_joining_the_next()
    {
        var (production, staging) = (SharedServer.NewName(), SharedServer.NewName());
        await WriteAsync(PathOf(production));
        await using var host = await PostgresHost.StartAsync(
            PathOf($"{staging.ToUpperInvariant()}, \"{production}\"")
        );
        Assert.Null(await host.Store("shop").GetTextAsync("tea", Ct));
        Assert.Equal(1, await SqlDatabase.CountAsync(PathOf(staging), "wv_node"));
    }

    [Fact]
    public async Task Joining_a_format_1_cluster_behind_a_missing_schema_requires_the_Schema_option()
    {
        var (production, missing) = (SharedServer.NewName(), SharedServer.NewName());
        await WriteAsync(PathOf(production));
        await FormatTests.MakeFirstFormatAsync(PathOf(production));
        var path = PathOf($"{missing},{production}");
        Assert.Contains(
            $"to '{production}' to join",
            await PostgresHost.RefusalAsync(w => w.UsePostgres(path)),
            StringComparison.Ordinal
        );
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(path, o => o.Schema = production)
        );
        Assert.Equal("3", await host.Store("shop").GetTextAsync("tea", Ct));
    }

    [FullRunFact]
    public async Task A_new_schema_with_the_name_of_the_role_does_not_hide_the_cluster()
    {
        var (_, database) = await SharedServer.NewDatabaseAsync();
        var (writer, stranger) = (
            await SharedServer.NewRoleAsync(),
            await SharedServer.NewRoleAsync()
        );
        await WriteAsync(database);
        await SqlDatabase.RunAsync(
            database,
            $"""
            CREATE SCHEMA postgres; CREATE SCHEMA AUTHORIZATION {writer};
            CREATE SCHEMA AUTHORIZATION {stranger};
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO {writer}
            """
        );
        await using (var owner = await PostgresHost.StartAsync(database))
        {
            Assert.Equal("3", await owner.Store("shop").GetTextAsync("tea", Ct));
        }

        await using (var other = await PostgresHost.StartAsync($"{database};Username={stranger}"))
        {
            Assert.Null(await other.Store("shop").GetTextAsync("tea", Ct));
        }

        var asWriter = $"{database};Username={writer}";
        Assert.Contains(
            "to 'public' to join",
            await PostgresHost.RefusalAsync(w => w.UsePostgres(asWriter)),
            StringComparison.Ordinal
        );
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(asWriter, o => o.Schema = "public")
        );
        Assert.True((await host.Store("shop").SetTextAsync("tea", "4", Ct)).IsCommitted);
    }

    [Theory]
    [InlineData("", "CREATE SCHEMA \"SCHEMA_\" AUTHORIZATION")]
    [InlineData("CREATE SCHEMA SCHEMA_", "may not use")]
    [InlineData(
        "CREATE SCHEMA SCHEMA_; GRANT USAGE ON SCHEMA SCHEMA_ TO PUBLIC",
        "may not create tables in"
    )]
    public async Task A_missing_privilege_is_reported_with_the_fix(string setup, string hint)
    {
        var (role, schema) = (await SharedServer.NewRoleAsync(), SharedServer.NewName());
        await SqlDatabase.RunAsync(
            PathOf(schema),
            $"SELECT; {setup}".Replace("SCHEMA_", schema, StringComparison.Ordinal)
        );
        var error = await PostgresHost.RefusalAsync(w =>
            w.UsePostgres($"{PathOf(schema)};Username={role}")
        );
        Assert.Contains(
            hint.Replace("SCHEMA_", schema, StringComparison.Ordinal),
            error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_invalid_schema_or_cluster_name_is_rejected()
    {
        var database = SharedServer.NewSchema();
        Assert.Contains(
            "at most 63 bytes",
            await PostgresHost.RefusalAsync(w =>
                w.UsePostgres(database, o => o.Schema = new('é', 32))
            ),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "names no schema",
            await PostgresHost.RefusalAsync(w => w.UsePostgres(PathOf("pg_catalog"))),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "lower-case",
            await PostgresHost.RefusalAsync(Named(database, "Shop")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_host_with_another_cluster_name_is_rejected()
    {
        var database = SharedServer.NewSchema();
        await (await PostgresHost.StartAsync(Named(database, "shop"))).DisposeAsync();
        foreach (var name in (string[])["blog", "waverless"])
        {
            var error = await PostgresHost.RefusalAsync(Named(database, name));
            Assert.Contains(
                "belongs to the cluster 'shop'. Give each application its own schema",
                error,
                StringComparison.Ordinal
            );
        }

        await using var unnamed = await PostgresHost.StartAsync(database);
        Assert.Equal(2, await SqlDatabase.CountAsync(database, "wv_node"));
    }

    [Fact]
    public async Task The_first_host_names_a_cluster_that_was_attached()
    {
        var (database, folder) = (
            SharedServer.NewSchema(),
            Directory.CreateTempSubdirectory("waverless-attach-")
        );
        await (await PostgresHost.StartSingleAsync(folder.FullName)).DisposeAsync();
        await WaverlessPostgres.AttachAsync(folder.FullName, database, Ct);
        folder.Delete(recursive: true);
        await using var host = await PostgresHost.StartAsync(Named(database, "shop"));
        Assert.Equal("shop", await SqlDatabase.RunAsync(database, "SELECT name FROM wv_cluster"));
    }

    [Fact]
    public async Task Another_cluster_name_is_rejected_before_tables_of_format_1_are_converted()
    {
        var database = SharedServer.NewSchema();
        await WriteAsync(database);
        await FormatTests.MakeFirstFormatAsync(database);

        Assert.Contains(
            "set 'Waverless:ClusterName' to 'waverless'",
            await PostgresHost.RefusalAsync(Named(database, "renamed")),
            StringComparison.Ordinal
        );
        Assert.Equal(1, await SqlDatabase.RunAsync(database, "SELECT format FROM wv_cluster"));
    }

    [Fact]
    public async Task Stored_aliases_of_a_name_and_of_a_missing_schema_lead_to_their_cluster()
    {
        var schema = SharedServer.NewName();
        var missing = SharedServer.NewName();
        await WriteAsync(PathOf(schema));
        await FormatTests.MakeFirstFormatAsync(PathOf(schema));
        await SqlDatabase.RunAsync(
            PathOf(schema),
            $"INSERT INTO wv_record VALUES (0, 'alias/name/renamed', ''), (0, 'alias/schema/{missing}', '')"
        );

        // The first start converts the tables.
        for (var start = 0; start < 2; start++)
        {
            await using var host = await PostgresHost.StartAsync(
                Named(PathOf($"{missing},{schema}"), "renamed")
            );
            Assert.Equal("3", await host.Store("shop").GetTextAsync("tea", Ct));
        }

        await WaverlessPostgres.MarkRestoredAsync(PathOf(schema), Ct);
        Assert.Equal(
            2L,
            await SqlDatabase.RunAsync(
                PathOf(schema),
                "SELECT count(*) FROM wv_record WHERE key LIKE 'alias/%'"
            )
        );
    }

    [Fact]
    public async Task A_role_that_cannot_create_a_missing_schema_is_rejected_instead_of_using_the_next()
    {
        var role = await SharedServer.NewRoleAsync();
        var schema = SharedServer.NewName();
        await SqlDatabase.RunAsync(PathOf(schema), $"CREATE SCHEMA {schema} AUTHORIZATION {role}");
        var database = $"{PathOf($"{SharedServer.NewName()},{schema}")};Username={role}";

        Assert.Contains(
            "set 'Waverless:Postgres:Schema' to a schema that the role owns",
            await PostgresHost.RefusalAsync(w => w.UsePostgres(database)),
            StringComparison.Ordinal
        );
    }

    private static Action<IWaverlessBuilder> Named(string database, string name) =>
        w => w.UsePostgres(database).Configure(options => options.ClusterName = name);

    private static string PathOf(string path) =>
        $"{SharedServer.Server.ConnectionString};Search Path='{path}'";

    private static async Task WriteAsync(string database)
    {
        await using var host = await PostgresHost.StartAsync(database);
        Assert.True((await host.Store("shop").SetTextAsync("tea", "3", Ct)).IsCommitted);
    }
}
