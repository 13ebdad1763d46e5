using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Waverless.Storage.Postgres.Guides;

/// <summary>The code of the section "Connect" of docs/guides/postgres.md.</summary>
public sealed class DataSourceGuide
{
    [Fact]
    public async Task A_host_uses_the_data_source_in_its_services()
    {
        var connectionString = SharedServer.NewSchema();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_ =>
            new NpgsqlDataSourceBuilder(connectionString).EnableDynamicJson().Build()
        );
        builder.Services.AddWaverless(waverless => waverless.UsePostgres());
        using var host = builder.Build();
        await host.StartAsync();
        Assert.Equal(1, await SqlDatabase.CountAsync(connectionString, "wv_node"));
        await host.StopAsync();
    }
}
