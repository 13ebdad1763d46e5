using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OrdersInSql.Data;
using OrdersInSql.Domain;
using Waverless.Invocations;
using Waverless.Testing;

namespace OrdersInSql;

public sealed class OrderTests(TestDatabases databases) : IClassFixture<TestDatabases>
{
    [Fact]
    public async Task An_order_has_one_row_and_one_mail_despite_crashes()
    {
        await using var host = await WaverlessTestHost.StartAsync<Program>(
            await databases.CreateAsync()
        );
        host.Faults.CrashBeforeCommit("shop/order");
        host.Faults.CrashBeforeCommit("shop/mail");
        var order = new Order("1", "tea", 2);

        await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            host.Invoke("shop/order", order)
        );
        Assert.Equal((0, 0), await CountAsync(host));

        await host.Invoke("shop/order", order);
        await host.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((1, 1), await CountAsync(host));
    }

    [Theory]
    [InlineData("/shop/order")]
    [InlineData("/orders")]
    public async Task Only_an_order_that_is_in_stock_gets_a_mail(string path)
    {
        var useDatabase = await databases.CreateAsync();
        await using var application = new WebApplicationFactory<Program>();
        var factory = application.WithWebHostBuilder(web =>
            web.UseSetting("Waverless:DeadlineScale", "10")
                .ConfigureTestServices(useDatabase)
                .ConfigureTestServices(services =>
                    services.AddWaverlessTesting().AddLogging(logging => logging.ClearProviders())
                )
        );
        using var client = factory.CreateClient();

        using var placed = await client.PostAsJsonAsync(path, new Order("1", "coffee", 1));
        using var refused = await client.PostAsJsonAsync(path, new Order("2", "coffee", 1));

        Assert.True(placed.IsSuccessStatusCode);
        Assert.False(refused.IsSuccessStatusCode);
        Assert.Equal((1, 1), await CountAsync(factory.Services.GetWaverlessTestHost()));
    }

    private static async Task<(int Orders, int Mails)> CountAsync(WaverlessTestHost host)
    {
        await host.RunUntilIdleAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        return (await db.Orders.CountAsync(), await db.Mails.CountAsync());
    }
}
