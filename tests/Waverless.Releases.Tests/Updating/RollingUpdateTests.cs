using System.Collections.Concurrent;
using System.Net;
using Npgsql;
using Waverless.ReleaseNode;

namespace Waverless.Releases.Updating;

/// <summary>Replaces the hosts of the previous release under load, and checks every order.</summary>
public sealed class RollingUpdateTests
{
    private const int OrdersAfterChange = 10;
    private const string FirstFormat = "postgres in format 1";

    private static readonly string Today = Path.Combine(
        AppContext.BaseDirectory,
        "Waverless.ReleaseNode"
    );

    private readonly ConcurrentQueue<Order> _orders = new();

    [DeepRunTheory]
    [InlineData("disks")]
    [InlineData("disks", "--Waverless:Defaults=1.3")]
    [InlineData("postgres")]
    [InlineData(FirstFormat)]
    [InlineData("postgres", "--Waverless:Defaults=1.3")]
    public async Task Every_effect_occurs_once_in_an_update_from_the_previous_release(
        string store,
        params string[] releasedSettings
    )
    {
        var released = Environment.GetEnvironmentVariable("WAVERLESS_RELEASED_NODE");
        Assert.SkipWhen(
            released is null,
            "Runs only in `.ci/deep update`, which builds the release."
        );
        using var server = store == "disks" ? null : PostgresServer.Start();
        using var hosts = new Hosts(server?.ConnectionString);
        if (store == FirstFormat)
        {
            await CreateFirstFormatAsync(hosts, released, server!.ConnectionString);
        }

        var all = Enumerable.Range(0, Hosts.Count);
        await Task.WhenAll(all.Select(host => hosts.StartAsync(host, released, releasedSettings)));

        await LoadAsync(hosts, stage: 0, Task.CompletedTask);
        for (var stage = 1; stage <= Hosts.Count; stage++)
        {
            await LoadAsync(hosts, stage, ReplaceAsync(hosts, stage - 1));
            await ForEachAsync(
                _orders.Where(order => order.DueStage == stage),
                order => CompleteAsync(hosts, order)
            );
        }

        await ForEachAsync(_orders, order => VerifyAsync(hosts, order));
        TestContext.Current.TestOutputHelper?.WriteLine($"{_orders.Count} orders are complete.");
    }

    /// <summary>The released hosts then keep writing format 1 after the first new host converts it.</summary>
    private static async Task CreateFirstFormatAsync(Hosts hosts, string released, string database)
    {
        await hosts.StartAsync(0, released);
        await hosts.StopAsync(0);
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand("UPDATE wv_cluster SET format = 1");
        await command.ExecuteNonQueryAsync();
    }

    private static Task ForEachAsync(IEnumerable<Order> orders, Func<Order, Task> action) =>
        Parallel.ForEachAsync(
            orders,
            new ParallelOptions { MaxDegreeOfParallelism = UpdatedHost.Shops },
            async (order, _) => await action(order)
        );

    private static async Task ReplaceAsync(Hosts hosts, int host)
    {
        await hosts.StopAsync(host);
        await hosts.StartAsync(host, Today);
    }

    private static async Task CompleteAsync(Hosts hosts, Order order)
    {
        var place = $"{order.Shop}/place";
        Assert.Equal(order.Receipt, await hosts.PostAsync(place, order.Id, key: order.Id));
        await hosts.PostAsync(place, "other", key: order.Id, HttpStatusCode.UnprocessableEntity);
        await hosts.PostAsync($"{order.Workflow}/start");
        await hosts.PostAsync($"{order.Workflow}/approve");
        await VerifyAsync(hosts, order);
    }

    private static async Task VerifyAsync(Hosts hosts, Order order)
    {
        var status = await Eventually.ReadAsync(
            () => hosts.PostAsync($"{order.Workflow}/status"),
            text => text.StartsWith("Succeeded", StringComparison.Ordinal)
        );
        var effects = await Eventually.ReadAsync(
            () => hosts.PostAsync($"{order.Shop}/read", order.Id),
            text => text.Contains("booked", StringComparison.Ordinal)
        );

        var label = status.Split('"')[^2];
        string[] expected = [order.Receipt, "booked", label, "approved"];
        Assert.Equal(expected.Order(), effects.Split(' ').Order());
    }

    private Task LoadAsync(Hosts hosts, int stage, Task change) =>
        Task.WhenAll(
            Enumerable
                .Range(0, UpdatedHost.Shops)
                .Select(shop => PlaceOrdersAsync(hosts, $"shop{shop}", stage, change))
                .Prepend(change)
        );

    private async Task PlaceOrdersAsync(Hosts hosts, string shop, int stage, Task change)
    {
        var left = OrdersAfterChange;
        for (var number = 0; left > 0 && !change.IsFaulted; number++)
        {
            var id = $"s{stage}n{number}";
            var receipt = await hosts.PostAsync($"{shop}/place", id, key: id);

            // Orders stay open for up to three stages, so that each version continues the other's work.
            var dueStage = Math.Min(stage + 1 + (number % Hosts.Count), Hosts.Count);
            var order = new Order(shop, id, receipt, dueStage);
            await hosts.PostAsync($"{order.Workflow}/start");
            _orders.Enqueue(order);
            left -= change.IsCompleted ? 1 : 0;
            await Task.WhenAny(change, Task.Delay(200));
        }
    }

    private sealed record Order(string Shop, string Id, string Receipt, int DueStage)
    {
        public string Workflow => $"workflows/{Shop}/{Id}";
    }
}
