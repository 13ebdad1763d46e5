using Microsoft.AspNetCore.Mvc;
using Microsoft.EntityFrameworkCore;
using OrdersInSql.Data;
using OrdersInSql.Domain;

namespace OrdersInSql.Api;

/// <summary>An ordinary controller. The service's job joins its transaction through the outbox.</summary>
[ApiController, Route("orders")]
public sealed class OrdersController(OrderService orders, ShopDb db) : ControllerBase
{
    [HttpPost]
    public async Task<Order> PlaceAsync(Order order)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await orders.PlaceAsync(order);
        await transaction.CommitAsync();
        return order;
    }

    [HttpGet]
    public Task<int> CountAsync() => db.Orders.CountAsync();
}
