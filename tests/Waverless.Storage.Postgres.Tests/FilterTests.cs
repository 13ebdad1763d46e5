using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres;

[ExpectsLog(Faults.Peers)]
public sealed class FilterTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task A_filtered_function_commits_its_sql_and_keys_on_every_host()
    {
        var database = SharedServer.NewSchema();
        await using var first = await StartAsync(database);
        await using var second = await StartAsync(database);
        using var client = new HttpClient();

        foreach (var (index, host) in new[] { first, second, first, second }.Index())
        {
            var address = new Uri($"{host.Urls.First()}/app/add");
            Assert.Equal(
                $"{address.Port} {index} {index}",
                await client.GetStringAsync(address, Ct)
            );
        }

        await second.StopAsync(Ct);
        await first.StopAsync(Ct);
    }

    private static async Task<string> AddAsync(
        NpgsqlTransaction transaction,
        FunctionContext context
    )
    {
        const string Sql =
            "CREATE TABLE IF NOT EXISTS seen (n int); INSERT INTO seen SELECT count(*) FROM seen RETURNING n";
        await using var command = new NpgsqlCommand(Sql, transaction.Connection, transaction);
        var count = await context.GetJsonAsync<int>("count");
        await context.SetJsonAsync("count", count + 1);
        return $"{count} {await command.ExecuteScalarAsync(context.CancellationToken)}";
    }

    private static async Task<WebApplication> StartAsync(string database)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddWaverless(waverless =>
            waverless
                .UseDefaults("1.2")
                .UsePostgres(database)
                .AddFunction("app/add", AddAsync, f => f.Get().Reads("count").Writes("count"))
        );
        var app = builder.Build();
        app.MapWaverless()
            .AddEndpointFilter(
                async (context, next) =>
                    $"{context.HttpContext.Connection.LocalPort} {await next(context)}"
            );
        await app.StartAsync(Ct);
        return app;
    }
}
