using System.Text.Json;
using System.Text.Json.Serialization;
using OrdersInSql.Domain;
using Waverless.Apps;
using Waverless.Functions;

namespace OrdersInSql.Api;

/// <summary>Each function is a transaction: its rows commit with its jobs.</summary>
[Functions("shop", Json = typeof(ShopJson))]
internal sealed class OrderFunctions(OrderService orders)
{
    /// <summary>Handles POST /shop/order.</summary>
    [HttpTrigger(HttpVerb.Post), Sends("mail")]
    public async Task<Order> OrderAsync(Order order)
    {
        await orders.PlaceAsync(order);
        return order;
    }

    /// <summary>Commits once for each order.</summary>
    [QueueTrigger]
    public Task MailAsync(string order) => orders.ConfirmAsync(order);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Order))]
internal sealed partial class ShopJson : JsonSerializerContext;
