using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;
using Waverless.Runtime;
using Waverless.Storage.Postgres.EntityFramework;
using Waverless.Storage.Postgres.Guides;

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

    [FullRunFact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task Unsaved_changes_in_the_context_of_a_filter_fail_the_run()
    {
        using var shop = new Shop();
        await SqlDatabase.RunAsync(shop.Database, SqlDatabase.Tables);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddWaverless(waverless =>
            shop.Configure(waverless.AddFunction("shop/add", (int id) => { }, f => f.Get()))
        );
        await using var app = builder.Build();
        var saved = new TaskCompletionSource<Exception?>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        app.Use(
            async (http, next) =>
            {
                if (await Record.ExceptionAsync(() => next(http)) is { } failure)
                {
                    await http.Response.WriteAsync(failure.Message, Ct);
                    return;
                }

                var db = http.RequestServices.GetRequiredService<ShopDb>();
                saved.TrySetResult(
                    await Record.ExceptionAsync(() =>
                        db.Add(new Order(2, "tea")).Context.SaveChangesAsync(Ct)
                    )
                );
            }
        );
        app.MapWaverless()
            .AddEndpointFilter(
                async (context, next) =>
                {
                    var result = await next(context);
                    var db = context.HttpContext.RequestServices.GetRequiredService<ShopDb>();
                    if (context.GetArgument<int>(0) == 1)
                    {
                        db.Add(new Order(1, "tea"));
                    }

                    return result;
                }
            );
        await app.StartAsync(Ct);
        using var client = new HttpClient { BaseAddress = new(app.Urls.First()) };

        using var refused = await client.GetAsync("/shop/add?id=1", Ct);
        Assert.Contains("not in its transaction", await refused.Content.ReadAsStringAsync(Ct));

        // The request can still use the context after the run.
        Assert.Empty(await client.GetStringAsync("/shop/add?id=2", Ct));
        Assert.Null(await saved.Task);
        Assert.Equal("2|", await shop.ReadAsync());
        await app.StopAsync(Ct);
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
