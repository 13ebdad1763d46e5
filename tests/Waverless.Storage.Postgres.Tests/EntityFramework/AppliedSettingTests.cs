using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using NpgsqlTypes;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>The connection settings of a context apply to its commands, and to no others.</summary>
public sealed class AppliedSettingTests : IAsyncDisposable
{
    private const string Chatham = "Timezone=Pacific/Chatham;Options=-c lock_timeout=7s";
    private const string Session = """
        SELECT current_setting('timezone') || ' ' || current_setting('lock_timeout') AS "Value"
        """;

    private readonly string _database = SharedServer.NewSchema();
    private Action<DbContextOptionsBuilder> _configure = _ => { };
    private Func<FunctionContext, Task> _run = _ => Task.CompletedTask;
    private IHost? _host;

    public async ValueTask DisposeAsync()
    {
        await (_host?.StopAsync() ?? Task.CompletedTask);
        _host?.Dispose();
    }

    [Fact]
    public async Task A_context_joins_with_each_setting_that_can_be_applied()
    {
        string[] settings =
        [
            "Timezone=UTC",
            "Client Encoding=UTF8",
            "Client Encoding=SQL_ASCII",
            "Client Encoding=LATIN1;Encoding=ISO-8859-1",
            "Encoding=utf-8",
            "Command Timeout=0",
            "Load Table Composites=true",
            "Kerberos Service Name=other",
            "Options=-c statement_timeout=9s -c work_mem=9MB -c DateStyle=German -c jit=off",
            "Options=-c synchronous_commit=off -c temp_buffers=9MB",
            "Options=-c synchronous_commit=local",
        ];
        await StartAsync();
        foreach (var setting in settings)
        {
            _configure = options => options.UseNpgsql($"{_database};{setting};Pooling=false");
            await AssertEqualSessionsAsync();
        }

        foreach (var setting in new[] { "", "Pooling=false", "No Reset On Close=true", Chatham })
        {
            var builder = new NpgsqlDataSourceBuilder($"{_database};{setting}") { Name = "shop" };
            await using var traced = builder
                .ConfigureTracing(t => t.EnableFirstResponseEvent(false))
                .Build();
            _configure = options => options.UseNpgsql(traced);
            await AssertEqualSessionsAsync();
        }

        _configure = options =>
            options.UseNpgsql(
                _database,
                npgsql =>
                    npgsql.ConfigureDataSource(source =>
                        source.ConnectionStringBuilder.Timezone = "Asia/Tokyo"
                    )
            );
        await AssertEqualSessionsAsync();
    }

    [Fact]
    [ExpectsLog(EfLogId.SaveFailed, EfLogId.CommandFailed)]
    public async Task Parameters_reach_neither_other_SQL_nor_the_commit_nor_the_next_function()
    {
        await StartAsync();
        await using var admin = NpgsqlDataSource.Create(_database);
        await admin
            .CreateCommand(
                """
                CREATE TABLE orders (id int PRIMARY KEY, zone text DEFAULT current_setting('timezone'));
                CREATE TABLE commits (zone text);
                CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT
                    AS 'BEGIN INSERT INTO commits VALUES (current_setting(''timezone'')); RETURN NULL; END';
                CREATE CONSTRAINT TRIGGER note AFTER INSERT ON orders INITIALLY DEFERRED
                    FOR EACH ROW EXECUTE FUNCTION note();
                """
            )
            .ExecuteNonQueryAsync();
        var plain = await admin.CreateCommand(Session).ExecuteScalarAsync();
        _configure = options => options.UseNpgsql($"{_database};{Chatham}");

        await RunAsync(async function =>
        {
            var db = function.Services.GetRequiredService<OrderDb>();
            Func<Task>[] commands =
            [
                () => db.Database.ExecuteSqlRawAsync("INSERT INTO orders (id) VALUES (1)"),
                () =>
                    Task.FromResult(
                        db.Database.ExecuteSqlRaw("INSERT INTO orders (id) VALUES (2)")
                    ),
                () => Task.FromResult(db.Orders.Count()),
                () => db.Orders.AsNoTracking().FirstAsync(),
                () =>
                    Assert.ThrowsAnyAsync<Exception>(() =>
                        db.Database.ExecuteSqlRawAsync(
                            "SELECT @a",
                            new NpgsqlParameter("a", new Version())
                        )
                    ),
                async () =>
                {
                    db.Add(new Row { Id = 1 });
                    await Assert.ThrowsAsync<DbUpdateException>(() => db.SaveChangesAsync());
                    db.ChangeTracker.Clear();
                },
                async () =>
                {
                    await db.Database.ExecuteSqlRawAsync("SAVEPOINT own");
                    await Assert.ThrowsAsync<PostgresException>(() =>
                        db.Database.ExecuteSqlRawAsync("SELECT 1 / 0")
                    );
                    await db.Database.ExecuteSqlRawAsync("ROLLBACK TO own");
                },
            ];
            foreach (var command in commands)
            {
                await command();
                Assert.Equal(plain, await ReadRawAsync(function));
                Assert.Equal("Pacific/Chatham 7s", await ReadAsync(db));
            }

            db.Add(new Row { Id = 3 });
            await db.SaveChangesAsync();

            _configure = options => options.UseNpgsql(_database);
            Assert.Equal(plain, await ReadAsync(function.Services.GetRequiredService<ProfileDb>()));
        });
        await RunAsync(async function => Assert.Equal(plain, await ReadRawAsync(function)));

        const string Counts = """
            SELECT (SELECT count(*) FROM orders WHERE zone = 'Pacific/Chatham') || ' '
                || (SELECT count(*) FROM commits WHERE zone = current_setting('timezone'))
            """;
        Assert.Equal("3 3", await admin.CreateCommand(Counts).ExecuteScalarAsync());
    }

    [Fact]
    [ExpectsLog(EfLogId.CommandFailed)]
    public async Task The_function_can_set_its_isolation_level_through_a_context_with_parameters()
    {
        await StartAsync();
        _configure = options => options.UseNpgsql($"{_database};{Chatham}");

        // The first use compares the connections, with a query. The savepoint rejects the statement once.
        await RunAsync(function => ReadAsync(function.Services.GetRequiredService<OrderDb>()));
        await RunAsync(function =>
            function
                .Services.GetRequiredService<OrderDb>()
                .Database.ExecuteSqlRawAsync("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        );
    }

    [Fact]
    public async Task A_value_that_the_function_sets_overrides_the_connection_string()
    {
        await StartAsync();
        _configure = options => options.UseNpgsql($"{_database};{Chatham}");

        await RunAsync(async function =>
        {
            var db = function.Services.GetRequiredService<OrderDb>();
            await db.Database.ExecuteSqlRawAsync("SET LOCAL lock_timeout = '3s'");
            await ReadRawAsync(function, "SET LOCAL timezone = 'Asia/Tokyo'");
            Assert.Equal("Asia/Tokyo 3s", await ReadAsync(db));
            Assert.Equal("Asia/Tokyo 3s", await ReadRawAsync(function));
        });
    }

    [Theory]
    [InlineData("Asia/Tokyo")]
    [InlineData("Pacific/Chatham")]
    public async Task A_rollback_of_the_functions_value_restores_that_of_the_context(string zone)
    {
        await StartAsync();
        _configure = options => options.UseNpgsql($"{_database};{Chatham}");

        await RunAsync(async function =>
        {
            var db = function.Services.GetRequiredService<OrderDb>();
            var ofFunctions = await ReadRawAsync(function);
            await using (var transaction = await db.Database.BeginTransactionAsync())
            {
                await db.Database.ExecuteSqlRawAsync("SET LOCAL lock_timeout = '3s'");
                await ReadRawAsync(function, $"SET LOCAL timezone = '{zone}'");
                Assert.Equal($"{zone} 3s", await ReadAsync(db));
                Assert.Equal($"{zone} 3s", await ReadRawAsync(function));
                await transaction.RollbackAsync();
            }

            Assert.Equal("Pacific/Chatham 7s", await ReadAsync(db));
            Assert.Equal(ofFunctions, await ReadRawAsync(function));
        });
    }

    [FullRunFact]
    public async Task A_data_source_joins_while_other_code_uses_its_connections()
    {
        await StartAsync();
        for (var round = 0; round < 5; round++)
        {
            await using var source = NpgsqlDataSource.Create($"{_database};Maximum Pool Size=3");
            _configure = options => options.UseNpgsql(source);
            var run = Task.Run(() =>
                RunAsync(function => ReadAsync(function.Services.GetRequiredService<OrderDb>()))
            );
            await Task.WhenAll(run, UseAsync(), UseAsync());

            async Task UseAsync()
            {
                while (!run.IsCompleted)
                {
                    await using var command = source.CreateCommand("SELECT 1");
                    await command.ExecuteScalarAsync();
                }
            }
        }
    }

    [Theory]
    [InlineData(null, 120)]
    [InlineData(5, 5)]
    public async Task The_command_timeout_applies_unless_the_options_have_one(
        int? ofOptions,
        int expected
    )
    {
        await StartAsync();
        _configure = options =>
            options.UseNpgsql(
                $"{_database};Command Timeout=120",
                npgsql => npgsql.CommandTimeout(ofOptions)
            );

        await RunAsync(async function =>
        {
            var db = function.Services.GetRequiredService<OrderDb>();
            await using var command = db.Orders.CreateDbCommand();
            Assert.Equal(expected, command.CommandTimeout);
            Assert.Equal(30, db.Database.GetDbConnection().CreateCommand().CommandTimeout);
        });
    }

    [Fact]
    public async Task A_context_whose_model_needs_its_data_source_or_its_bytes_is_refused()
    {
        await StartAsync();
        await using var source = new NpgsqlDataSourceBuilder(_database).EnableDynamicJson().Build();

        await AssertRefusedAsync(
            options => options.UseNpgsql(source),
            "'Profile.Tags' needs the plugins or JSON options"
        );
        await AssertRefusedAsync(
            options =>
                options.UseNpgsql($"{_database};Client Encoding=SQL_ASCII;Encoding=ISO-8859-1"),
            "sets 'Encoding'"
        );
        await AssertRefusedAsync(
            options => options.UseNpgsql($"{_database};Options=-c synchronous_commit=remote_apply"),
            "sets 'synchronous_commit'"
        );

        Task AssertRefusedAsync(Action<DbContextOptionsBuilder> configure, string expected)
        {
            _configure = configure;
            return RunAsync(function =>
            {
                var refusal = Assert.Throws<InvalidOperationException>(
                    function.Services.GetRequiredService<ProfileDb>
                );
                Assert.Contains(expected, refusal.Message);
                return Task.CompletedTask;
            });
        }
    }

    [Fact]
    [ExpectsLog(EfLogId.CommandFailed)]
    public async Task A_parameter_that_needs_the_JSON_options_of_another_data_source_is_refused()
    {
        await StartAsync();
        await using var source = new NpgsqlDataSourceBuilder(_database).EnableDynamicJson().Build();
        _configure = options => options.UseNpgsql(source);
        var row = new Row { Id = 1 };

        await RunAsync(async function =>
        {
            var db = function.Services.GetRequiredService<OrderDb>();
            await SendAsync(NpgsqlDbType.Jsonb, "{}");
            await SendAsync(NpgsqlDbType.Jsonb | NpgsqlDbType.Array, (string[])["{}"]);
            await AssertRefusedAsync(NpgsqlDbType.Json, row);
            await AssertRefusedAsync(NpgsqlDbType.Jsonb | NpgsqlDbType.Array, new[] { row });

            Task SendAsync(NpgsqlDbType type, object value) =>
                db.Database.ExecuteSqlRawAsync(
                    "SELECT @doc",
                    new NpgsqlParameter("doc", type) { Value = value }
                );

            async Task AssertRefusedAsync(NpgsqlDbType type, object value)
            {
                var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                    SendAsync(type, value)
                );
                Assert.Contains("'doc' needs the JSON options", refusal.Message);
            }
        });
    }

    private static Task<string> ReadAsync(DbContext db, string sql = Session) =>
        db.Database.SqlQueryRaw<string>(sql).SingleAsync();

    private static async Task<object?> ReadRawAsync(FunctionContext function, string sql = Session)
    {
        var transaction = function.Services.GetRequiredService<NpgsqlTransaction>();
        await using var command = new NpgsqlCommand(sql, transaction.Connection);
        return await command.ExecuteScalarAsync();
    }

    private async Task AssertEqualSessionsAsync()
    {
        const string All = """
            SELECT 'é ' || string_agg(setting, ' ' ORDER BY name) AS "Value" FROM pg_settings
            WHERE name IN ('TimeZone', 'DateStyle', 'lock_timeout', 'statement_timeout', 'work_mem', 'jit')
            """;
        await using var scope = _host!.Services.CreateAsyncScope();
        var outside = await ReadAsync(scope.ServiceProvider.GetRequiredService<OrderDb>(), All);
        await RunAsync(async function =>
            Assert.Equal(
                outside,
                await ReadAsync(function.Services.GetRequiredService<OrderDb>(), All)
            )
        );
    }

    private Task StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWaverlessDbContext<OrderDb>((_, options) => _configure(options));
        builder.Services.AddWaverlessDbContext<ProfileDb>((_, options) => _configure(options));
        builder.Services.AddWaverless(waverless =>
            waverless
                .UsePostgres(_database)
                .AddFunction("shop/run", (FunctionContext context) => _run(context), f => f.Rpc())
        );
        _host = builder.Build();
        return _host.StartAsync();
    }

    private async Task RunAsync(Func<FunctionContext, Task> run)
    {
        _run = run;
        var result = await _host!
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new("shop/run"));
        Assert.True(result.IsCompleted, result.Error);
    }

    [Table("orders")]
    private sealed class Row
    {
        [Column("id")]
        [DatabaseGenerated(DatabaseGeneratedOption.None)]
        public int Id { get; set; }
    }

    private sealed class Profile
    {
        public int Id { get; set; }

        [Column(TypeName = "jsonb")]
        public Dictionary<string, int> Tags { get; set; } = [];
    }

    private sealed class OrderDb(DbContextOptions<OrderDb> options) : DbContext(options)
    {
        public DbSet<Row> Orders => Set<Row>();
    }

    private sealed class ProfileDb(DbContextOptions<ProfileDb> options) : DbContext(options)
    {
        public DbSet<Profile> Profiles => Set<Profile>();
    }
}
