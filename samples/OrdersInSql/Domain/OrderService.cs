using Waverless.Jobs;

namespace OrdersInSql.Domain;

/// <summary>The rules of the shop. They run in the transaction of a function or of a controller.</summary>
public sealed class OrderService(IOrderRepository orders, IJobs jobs)
{
    public async Task PlaceAsync(Order order)
    {
        ArgumentNullException.ThrowIfNull(order);
        if (await orders.ExistsAsync(order.Id))
        {
            return;
        }

        await orders.AddAsync(order);
        await jobs.EnqueueTextAsync("shop/mail", order.Id);

        // If this throws, neither the order nor the job exists.
        await orders.TakeStockAsync(order.Item, order.Count);
    }

    /// <summary>Records the confirmation. A real shop would call its mail service here.</summary>
    public Task ConfirmAsync(string order) => orders.AddAsync(new Mail(order));
}
