using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Storage.Postgres.Guides;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>A context has the same session in a function as outside, or is refused.</summary>
public sealed class ConnectionSettingTests : IAsyncDisposable
{
    private const string Role = "pg_read_all_data";
    private const string Refused = "use it for both UsePostgres and UseNpgsql";

    private static readonly string[] Harmless =
    [
        "Application Name=other",
        "Maximum Pool Size=7",
        "Include Error Detail=true",
        "Command Timeout=99",
        "Timezone=Pacific/Chatham",
        "No Reset On Close=true",
        "SSL Mode=Disable",
        "Tcp Keepalive=false",
        "Options=-c row_security=on",
    ];

    private static readonly (string Setting, string Name)[] Lost =
    [
        ($"Options=-c role={Role}", "role"),
        ("Options=-c default_transaction_read_only=on", "default_transaction_read_only"),
        ("Options=-c app.tenant=a", "app.tenant"),
        ("Options=-c row_security=on --app.tenant=b", "app.tenant"),
        ("Options=-c row_security=off", "row_security"),
        ("Array Nullability Mode=Always", "Array Nullability Mode"),
    ];

    private readonly string _database = SharedServer.NewSchema();
    private Action<DbContextOptionsBuilder> _configure = _ => { };
    private IHost? _host;

    public async ValueTask DisposeAsync()
    {
        await (_host?.StopAsync() ?? Task.CompletedTask);
        _host?.Dispose();
    }

    [Fact]
    public async Task Random_settings_apply_in_a_function_or_are_refused_by_name()
    {
        var random = new Random(7);
        await StartAsync(waverless => waverless.UsePostgres(_database));
        foreach (var (setting, name) in Lost)
        {
            var text =
                $"{_database};Pooling=false;{string.Join(';', random.GetItems(Harmless, 4))}";
            _configure = options => options.UseNpgsql(text);
            Assert.Equal(await ReadOutsideAsync(), await ReadInsideAsync());

            _configure = options => options.UseNpgsql($"{text};{setting}");
            Assert.Contains($"sets '{name}'", await ReadInsideAsync());
            Assert.Contains(Refused, await ReadInsideAsync());
        }
    }

    [Fact]
    public async Task The_code_of_another_data_source_is_not_skipped()
    {
        await using var plain = NpgsqlDataSource.Create(_database);
        await using var withRole = Create("", $"SET ROLE {Role}");
        await using var withTenant = Create("No Reset On Close=true", "SET app.tenant = 'a'");
        await StartAsync(waverless => waverless.UsePostgres(_database));

        _configure = options => options.UseNpgsql(plain);
        Assert.Equal(await ReadOutsideAsync(), await ReadInsideAsync());
        foreach (var source in new[] { withRole, withTenant, withRole })
        {
            _configure = options => options.UseNpgsql(source);
            await ReadOutsideAsync();
            Assert.Contains(Refused, await ReadInsideAsync());
        }
    }

    [Fact]
    public async Task The_settings_of_a_shared_data_source_apply()
    {
        await using var source = Create(
            "No Reset On Close=true;Timezone=Asia/Tokyo",
            "SET app.tenant = 'a'"
        );
        _configure = options => options.UseNpgsql(source);
        await StartAsync(waverless => waverless.UsePostgres(source));

        Assert.Equal("postgres Asia/Tokyo off a", await ReadInsideAsync());
        await _host!.StopAsync();
    }

    private static async Task<string> ReadAsync(IServiceProvider scope)
    {
        const string Session = """
            SELECT concat_ws(' ', current_user, current_setting('timezone'),
                current_setting('transaction_read_only'), current_setting('app.tenant', true)) AS "Value"
            """;
        try
        {
            return await scope
                .GetRequiredService<ShopDb>()
                .Database.SqlQueryRaw<string>(Session)
                .SingleAsync();
        }
        catch (InvalidOperationException refusal) when (refusal.Message.Contains("cannot join"))
        {
            return refusal.Message;
        }
    }

    private NpgsqlDataSource Create(string settings, string sql) =>
        new NpgsqlDataSourceBuilder($"{_database};{settings}")
            .UsePhysicalConnectionInitializer(
                connection => new NpgsqlCommand(sql, connection).ExecuteNonQuery(),
                connection => new NpgsqlCommand(sql, connection).ExecuteNonQueryAsync()
            )
            .Build();

    private Task StartAsync(Func<IWaverlessBuilder, IWaverlessBuilder> connect)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWaverlessDbContext<ShopDb>((_, options) => _configure(options));
        builder.Services.AddWaverless(waverless =>
            connect(waverless)
                .AddFunction(
                    "shop/read",
                    (FunctionContext context) => ReadAsync(context.Services),
                    f => f.Rpc()
                )
        );
        _host = builder.Build();
        return _host.StartAsync();
    }

    private async Task<string> ReadOutsideAsync()
    {
        await using var scope = _host!.Services.CreateAsyncScope();
        return await ReadAsync(scope.ServiceProvider);
    }

    private async Task<string> ReadInsideAsync()
    {
        var result = await _host!
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new("shop/read"));
        Assert.True(result.IsCompleted, result.Error);
        return result.Text;
    }
}
