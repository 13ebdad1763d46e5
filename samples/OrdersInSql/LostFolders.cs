using System.Diagnostics;
using System.Net;
using Microsoft.EntityFrameworkCore;
using OrdersInSql.Data;
using OrdersInSql.Domain;
using Samples;

namespace OrdersInSql;

/// <summary>Replaces both hosts and their data folders while mails are waiting.</summary>
internal sealed class LostFolders(ShopDb db, string database, LogCheck log)
{
    private const int PerStep = 12;

    private static readonly TimeSpan MailTimeout = TimeSpan.FromMinutes(1);

    private readonly Steps _steps = new();

    public async Task<bool> RunAsync()
    {
        await db.Database.EnsureCreatedAsync();
        await db.Database.OpenConnectionAsync();
        using (var first = new HostProcess(database, log))
        using (var second = new HostProcess(database, log))
        {
            await OrderAsync("early", first, second);
            await ExpectAsync("two hosts", orders: PerStep, mails: PerStep);

            // The lock stands for a slow mail service: the function 'mail' starts, but cannot commit.
            await db.Database.ExecuteSqlRawAsync("LOCK TABLES Mails READ");
            await OrderAsync("waiting", first, second);
        }

        await db.Database.ExecuteSqlRawAsync("UNLOCK TABLES");
        await ExpectAsync("both killed, both folders deleted", orders: 2 * PerStep, mails: PerStep);

        using (var first = new HostProcess(database, log))
        using (var second = new HostProcess(database, log))
        {
            await Task.WhenAll(first.Started, second.Started);
            await ExpectAsync("two new hosts", orders: 2 * PerStep, mails: 2 * PerStep);
            await OrderAsync("late", first, second);
            await ExpectAsync("the end", orders: 3 * PerStep, mails: 3 * PerStep);
        }

        var once = await db.Orders.CountAsync(order =>
            db.Mails.Count(mail => mail.Order == order.Id) == 1
        );
        _steps.Show("orders with exactly one mail", $"{once}", $"{3 * PerStep}");
        return log.Verify() && _steps.Finish();
    }

    /// <summary>Places orders on each host, through the function and through the controller.</summary>
    private async Task OrderAsync(string name, params HostProcess[] hosts)
    {
        string[] paths = ["/shop/order", "/orders"];
        var routes = hosts.SelectMany(host => paths.Select(path => (host, path))).ToArray();
        var placed = 0;
        for (var number = 0; number < PerStep; number++)
        {
            var (host, path) = routes[number % routes.Length];
            var status = await host.PostAsync(path, new Order($"{name}{number}", "tea", 1));
            placed += status == HttpStatusCode.OK ? 1 : 0;
        }

        // This order is rolled back after its mail was enqueued.
        var refusal = await hosts[0].PostAsync("/orders", new Order(name, "coffee", 2));
        _steps.Show(
            $"{name} orders",
            $"{placed} placed, status {(int)refusal} for too much coffee",
            $"{PerStep} placed, status 500 for too much coffee"
        );
    }

    private async Task ExpectAsync(string step, int orders, int mails)
    {
        var clock = Stopwatch.StartNew();
        while (await db.Mails.CountAsync() < mails && clock.Elapsed < MailTimeout)
        {
            await Task.Delay(50);
        }

        _steps.Show(
            step,
            $"{await db.Orders.CountAsync()} orders, {await db.Mails.CountAsync()} mails",
            $"{orders} orders, {mails} mails"
        );
    }
}
