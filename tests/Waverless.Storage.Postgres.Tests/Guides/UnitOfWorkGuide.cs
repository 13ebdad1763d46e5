using System.Diagnostics;
using System.Net.Http.Json;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Storage.Postgres.EntityFramework;

namespace Waverless.Storage.Postgres.Guides;

/// <summary>The unit of work of docs/guides/transactions.md, and its rules for contexts.</summary>
public sealed class UnitOfWorkGuide
{
    [FullRunFact, ExpectsLog(Faults.Peers)]
    public async Task Concurrent_requests_commit_once_on_the_owner_and_on_another_host()
    {
        using var shop = new Shop();
        await SqlDatabase.RunAsync(shop.Database, SqlDatabase.Tables);
        await using var first = await StartAsync(shop);
        await using var second = await StartAsync(shop);
        using var client = new HttpClient();
        WebApplication[] hosts = [first, second];

        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(async index =>
                {
                    var url = hosts[index % 2].Urls.First();
                    using var response = await client.PostAsJsonAsync(
                        $"{url}/sell",
                        new Order(index + 1, "tea")
                    );
                    var job = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
                    await first.Services.GetRequiredService<IJobs>().WaitAsync(job);
                    Assert.Equal(
                        "/caller ann True echo",
                        await client.GetStringAsync($"{url}/caller")
                    );
                })
        );

        Assert.StartsWith("1 2 3 4 5 6 7 8|", await shop.ReadAsync());
        Assert.Equal(8, shop.Mails.Distinct().Count());
        await second.StopAsync();
        await first.StopAsync();
    }

    [Fact, ExpectsLog(EfLogId.SaveFailed, EfLogId.CommandFailed)]
    public async Task A_failed_save_reaches_the_caller_and_discards_keys_and_jobs()
    {
        using var shop = new Shop();
        await using var host = await shop.StartAsync(w => w.Services.AddScoped<Sales>());
        var work = host.Services.GetRequiredService<IWaverlessUnitOfWork>();
        await work.RunAsync((ShopDb db) => db.Add(new Order(1, "tea")).Context.SaveChangesAsync());

        await Assert.ThrowsAsync<DbUpdateException>(() =>
            work.RunAsync((Sales sales) => sales.SellAsync(new(1, "tea")))
        );
        await Assert.ThrowsAsync<DbUpdateException>(() =>
            work.RunAsync((ShopDb db) => db.Add(new Order(1, "tea")).Context.SaveChangesAsync())
        );

        await host.RunUntilIdleAsync();
        Assert.Equal("1|", await shop.ReadAsync());
        Assert.Null(await host.Store("shop").GetTextAsync("sold"));
    }

    [Theory]
    [InlineData("saves", "parameter of the delegate")]
    [InlineData("changes", "unsaved changes")]
    [InlineData("singleton", "unsaved changes")]
    [InlineData("resolves", "parameter of the delegate")]
    [InlineData("transaction", "cannot begin")]
    public async Task A_context_of_the_caller_neither_commits_alone_nor_loses_changes(
        string use,
        string reason
    )
    {
        using var shop = new Shop();
        await using var host = await shop.StartAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var services = scope.ServiceProvider;
        var work = (
            use == "singleton" ? host.Services : services
        ).GetRequiredService<IWaverlessUnitOfWork>();
        var jobs = services.GetRequiredService<IJobs>();
        var db = use == "resolves" ? null : services.GetRequiredService<ShopDb>();
        await using var transaction =
            use == "transaction" ? await db!.Database.BeginTransactionAsync() : null;

        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            work.RunAsync(async () =>
            {
                await jobs.EnqueueTextAsync("shop/mail", "1");
                services.GetRequiredService<ShopDb>().Add(new Order(1, "tea"));
                return use == "saves" ? await db!.SaveChangesAsync() : 0;
            })
        );

        await host.RunUntilIdleAsync();
        Assert.Contains(reason, refused.Message);
        Assert.Equal("|", await shop.ReadAsync());
    }

    private static async Task<WebApplication> StartAsync(Shop shop)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddScoped<Sales>()
            .AddHttpContextAccessor()
            .AddWaverless(w =>
                shop.Configure(w.AddFunction("shop/echo", () => "echo", f => f.Rpc().Reads("sold")))
            );
        var app = builder.Build();
        app.MapPost(
            "/sell",
            (Order order, IWaverlessUnitOfWork work, CancellationToken ct) =>
                work.RunAsync((Sales sales) => sales.SellAsync(order), ct)
        );
        app.MapGet("/caller", DescribeCallerAsync);
        await app.StartAsync();
        return app;
    }

    private static async Task<string> DescribeCallerAsync(
        HttpContext http,
        IWaverlessUnitOfWork work
    )
    {
        http.User = new(new ClaimsIdentity([new(ClaimTypes.Name, "ann")], "test"));
        using var span = new Activity("caller").Start();
        return await work.RunAsync(
            async (IHttpContextAccessor accessor, FunctionContext context) =>
            {
                var echo = await context.CallAsync(new("shop", "echo"));
                return $"{accessor.HttpContext?.Request.Path} {context.User?.Identity?.Name} "
                    + $"{Activity.Current?.TraceId == span.TraceId} {echo.Error ?? "echo"}";
            }
        );
    }

    internal sealed class Sales(IKvStore store, IJobs jobs, ShopDb db)
    {
        public async Task<string> SellAsync(Order order)
        {
            var number = await store.GetJsonAsync<int>("sold") + 1;
            await store.SetJsonAsync("sold", number);
            var job = await jobs.EnqueueJsonAsync("shop/mail", number);
            db.Orders.Add(order);
            await db.SaveChangesAsync();
            return job;
        }
    }
}
