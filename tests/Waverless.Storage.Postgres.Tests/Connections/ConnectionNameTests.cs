using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Npgsql;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>The choice of a connection by its name. No test opens a connection.</summary>
public sealed class ConnectionNameTests
{
    private const string Name = "Waverless:Postgres:ConnectionName=";
    private const string Text = "Waverless:Postgres:ConnectionString=";

    [Theory]
    [InlineData("shop-db", "named")]
    [InlineData(null, "named", Name + "shop-db")]
    [InlineData("shop-db", "named", Text + "Host=setting")]
    [InlineData("Host=code", "code", Name + "shop-db")]
    [InlineData(null, "setting", Text + "Host=setting")]
    public async Task The_argument_takes_precedence_over_the_settings(
        string? argument,
        string host,
        params string[] settings
    )
    {
        await using var sources = Choose(w => Use(w, argument), settings);
        Assert.Equal(host, sources.Settings.Host);
    }

    [Theory]
    [InlineData("mail-db", "mail_db", "portable")]
    [InlineData("1.mail-_db", "_1_mail_db", "portable")]
    [InlineData("shop-db", "shop_db", "named")]
    [InlineData("empty-db", "empty_db", "portable")]
    public async Task A_missing_name_falls_back_to_its_portable_form(
        string name,
        string portable,
        string host
    )
    {
        await using var sources = Choose(
            w => w.UsePostgres(name),
            "ConnectionStrings:empty-db= ",
            $"ConnectionStrings:{portable}=Host=portable"
        );
        Assert.Equal(host, sources.Settings.Host);
    }

    [Theory]
    [InlineData("shop-db", "Host=other", true)]
    [InlineData("other", "Host=named", false)]
    [InlineData(null, "Host=named", true)]
    [InlineData(null, "Host=other", false)]
    public async Task Only_the_data_source_of_the_named_connection_is_shared(
        string? key,
        string text,
        bool isShared
    )
    {
        await using var source = NpgsqlDataSource.Create(text);
        await using var sources = Choose(w =>
            w.UsePostgres("shop-db").Services.AddKeyedSingleton(key, source)
        );
        Assert.Equal(isShared, sources.Functions == source);
    }

    [Theory]
    [InlineData("shop", "'ConnectionStrings:shop' is not set")]
    [InlineData("shop", "these connections: 'shop-db'")]
    [InlineData(null, "UsePostgres(\"NAME\")")]
    [InlineData(null, "Remove one", Name + "shop-db", Text + "Host=setting")]
    [InlineData(null, "is not a name", Name + "Password=s3cret")]
    [InlineData(null, "A name belongs", Text + "s3cret")]
    public void Missing_and_misplaced_names_are_rejected(
        string? argument,
        string hint,
        params string[] settings
    )
    {
        var error = Assert.Throws<ClusterSetupException>(() =>
            Choose(w => Use(w, argument), settings)
        );
        Assert.Contains(hint, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error.Message, StringComparison.Ordinal);
    }

    private static void Use(IWaverlessBuilder waverless, string? argument) =>
        _ = argument is null ? waverless.UsePostgres() : waverless.UsePostgres(argument);

    private static DataSources Choose(Action<IWaverlessBuilder> configure, params string[] settings)
    {
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(
            new ConfigurationBuilder()
                .AddCommandLine(["ConnectionStrings:shop-db=Host=named", .. settings])
                .Build()
        );
        services.AddWaverless(configure);
        using var provider = services.BuildServiceProvider();
        var options = provider.GetRequiredService<IOptions<PostgresOptions>>().Value;
        return DataSourceChoice.Choose(options, new(1), provider, NullLogger.Instance);
    }
}
