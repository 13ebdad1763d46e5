using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Mcp;
using Waverless.Runtime;
using Waverless.Tools;
using Waverless.Workflows;

namespace Connectors;

public sealed record Delivery(string Item, int Count);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Delivery))]
[JsonSerializable(typeof(int))]
public sealed partial class ShopJson : JsonSerializerContext;

[Functions("shop", Json = typeof(ShopJson))]
public static class ShopFunctions
{
    /// <summary>Started by a queue, or by an agent.</summary>
    [QueueTrigger, Tool("Adds a delivery to the stock."), Reads("stock_{}"), Writes("stock_{}")]
    public static async Task Receive(Delivery delivery, FunctionContext context)
    {
        var key = $"stock_{delivery.Item}";
        await context.SetJsonAsync(key, await context.GetJsonAsync<int>(key) + delivery.Count);
    }

    [Tool("Returns how many of an item are in stock."), Reads("stock_{}")]
    public static async Task<int> Stock(string item, FunctionContext context) =>
        await context.GetJsonAsync<int>($"stock_{item}");

    [Tool("Asks the user, and tells the supplier to refund a delivery."), Workflow]
    [Sends("shop/refunded")]
    public static async Task<string> Refund(WorkflowContext flow, Delivery delivery)
    {
        var question = $"Return {delivery.Count} {delivery.Item}?";
        var answer = await flow.AskUser(new() { Message = question, RequestedSchema = new() });
        if (answer is not { IsAccepted: true })
        {
            return "kept";
        }

        flow.Write(new KvBatch().EnqueueJson("shop/refunded", delivery));
        return "refunded";
    }
}
