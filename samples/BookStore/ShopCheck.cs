using System.Diagnostics;
using Samples;

namespace BookStore;

/// <summary>
/// Places many orders at the same time while the host and both apps are killed, and then audits the
/// result.
/// </summary>
internal static class ShopCheck
{
    public static async Task<bool> RunAsync(Arguments arguments)
    {
        var data = Directory.CreateTempSubdirectory("waverless-bookstore-").FullName;
        try
        {
            // A killed app ends (6002) or does not start (6001), and its events fail (1104, 1109).
            var log = new LogCheck(6001, 6002, 1104, 1109);
            await using var host = new HostProcess(data, log);
            await host.StartAsync();
            using var shop = new ShopClient(host);
            var passed = await RunAsync(arguments, host, shop);
            await host.KillAsync();
            return log.Verify() && passed;
        }
        catch (InvalidOperationException e)
        {
            Console.WriteLine($"FAILED: {e.Message}");
            return false;
        }
        finally
        {
            Directory.Delete(data, recursive: true);
        }
    }

    private static async Task<bool> RunAsync(Arguments arguments, HostProcess host, ShopClient shop)
    {
        var began = Stopwatch.GetTimestamp();
        var buyers = new Buyers(shop, arguments);
        var trouble = new Trouble(host, shop, arguments.Seed);
        using var bought = new CancellationTokenSource();
        var kills = trouble.MakeAsync(bought.Token);
        IReadOnlyCollection<string> orders;
        try
        {
            orders = await buyers.BuyAsync();
        }
        finally
        {
            await bought.CancelAsync();
            await kills;
        }

        var audit = new Audit(shop);
        var settled = await audit.RunAsync(orders, buyers.Names);
        Console.WriteLine(
            $"{arguments.Buyers} buyers, {settled.Count} orders accepted, "
                + $"{settled.Count(order => order.State == "PAID")} paid, "
                + $"{Stopwatch.GetElapsedTime(began).TotalSeconds:F0} s (seed {arguments.Seed})"
        );
        Console.WriteLine(
            $"The host was killed {trouble.HostKills} times, an app {trouble.AppKills} times, and "
                + $"{shop.Repeated} requests were repeated."
        );
        foreach (var defect in audit.Defects)
        {
            Console.WriteLine($"FAILED: {defect}");
        }

        Console.WriteLine(
            audit.Defects.Count == 0
                ? "Every book and all money is accounted for."
                : "Books or money were lost or doubled."
        );
        return audit.Defects.Count == 0;
    }
}
