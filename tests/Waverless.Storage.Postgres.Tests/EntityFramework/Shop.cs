using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Storage.Postgres.Guides;
using Waverless.Testing;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>An application with orders in a new schema, and a function that records mails.</summary>
internal sealed class Shop : IDisposable
{
    public string Database { get; } = SharedServer.NewSchema();

    public ConcurrentQueue<string> Mails { get; } = new();

    public bool HasRetries { get; set; }

    public async Task<WaverlessTestHost> StartAsync(Action<IWaverlessBuilder>? configure = null)
    {
        await SqlDatabase.RunAsync(Database, SqlDatabase.Tables);
        return await WaverlessTestHost.StartAsync(waverless =>
        {
            Configure(waverless);
            configure?.Invoke(waverless);
        });
    }

    public void Configure(IWaverlessBuilder waverless) =>
        waverless
            .UsePostgres(Database)
            .AddFunction("shop/mail", (string text) => Mails.Enqueue(text), f => f.OnMessage())
            .Services.AddSingleton<OrderEvents>()
            .AddWaverlessDbContext<ShopDb>(
                (services, options) =>
                    options
                        .UseNpgsql(
                            Database,
                            npgsql => _ = HasRetries ? npgsql.EnableRetryOnFailure() : null
                        )
                        .AddInterceptors(services.GetRequiredService<OrderEvents>())
            );

    /// <summary>Returns the ids of the orders and the mails, as in "1 2|1 2".</summary>
    public async Task<string> ReadAsync() =>
        await SqlDatabase.RunAsync(
            Database,
            "SELECT string_agg(id::text, ' ' ORDER BY id) FROM orders"
        ) + $"|{string.Join(' ', Mails.Order())}";

    public void Dispose()
    {
        using var connection = new NpgsqlConnection(Database);
        NpgsqlConnection.ClearPool(connection);
    }
}

/// <summary>Enqueues a mail before or after a save, as the item of an order says.</summary>
internal sealed class OrderEvents(IJobs jobs) : SaveChangesInterceptor
{
    public override InterceptionResult<int> SavingChanges(
        DbContextEventData eventData,
        InterceptionResult<int> result
    )
    {
        var sending = SendAsync(eventData, "before");
        return sending.IsCompletedSuccessfully ? result : throw new IOException();
    }

    public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        await SendAsync(eventData, "before");
        return result;
    }

    public override async ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    )
    {
        await SendAsync(eventData, "after");
        return result;
    }

    private async Task SendAsync(DbContextEventData save, string item)
    {
        foreach (var order in save.Context!.Set<Order>().Local.Where(one => one.Item == item))
        {
            await jobs.EnqueueTextAsync("shop/mail", $"{order.Id}");
            ArgumentOutOfRangeException.ThrowIfNegative(order.Id);
        }
    }
}
