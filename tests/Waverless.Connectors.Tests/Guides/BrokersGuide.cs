using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.RabbitMQ;
using Waverless.Runtime;
using Waverless.Testing;

namespace Waverless.Connectors.Guides;

public sealed record Order(string Id, string Item);

public sealed record Accepted(string Id);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Order))]
public sealed partial class OrderJson : JsonSerializerContext;

[Functions("orders", Json = typeof(OrderJson))]
public static class OrderFunctions
{
    [QueueTrigger, Writes("order_{}"), Sends("orders/accepted")]
    public static async Task Accept(Order order, FunctionContext context)
    {
        await context.SetJsonAsync($"order_{order.Id}", order);
        await context.EnqueueJsonAsync("orders/accepted", order);
    }
}

/// <summary>The code of docs/guides/rabbitmq.md.</summary>
public sealed class BrokersGuide
{
    internal static void Add(IWaverlessBuilder waverless, string address)
    {
        waverless.AddOrderFunctions();
        waverless.AddRabbitMq(
            address,
            rabbit =>
                rabbit
                    .Consume("orders", "orders/accept", q => q.Bind("events", "order.placed"))
                    .Publish("orders/accepted", exchange: "events", routingKey: "order.accepted")
        );
    }

    internal static void AddFormats(RabbitMqBuilder rabbit)
    {
        rabbit
            .Consume("orders", "orders/accept", q => q.FromMassTransit<Order>())
            .PublishMassTransit<Accepted>("orders/accepted")
            .Consume("web-orders", "orders/accept", q => q.FromCloudEvents("shop.placed"))
            .PublishCloudEvents("orders/audit", "events", "audit", "shop.accepted", "/shop")
            .PublishHeaders("region");
    }

    [Fact]
    public async Task A_test_host_needs_no_broker()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            Add(waverless, "amqp://127.0.0.1:1")
        );

        var order = """{"id":"7","item":"tea"}"""u8.ToArray();
        await host.DeliverAsync("rabbitmq:orders", new() { Payload = order });
        await host.RunUntilIdleAsync();
        Assert.Single(host.GetPublished("orders/accepted"));

        host.ClearRecords();
        Assert.Empty(host.GetPublished("orders/accepted"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("Host=broker;Password=secret")]
    [InlineData("https://user:secret@broker")]
    public void An_invalid_address_is_refused_without_quoting_it(string? address)
    {
        var failure = Assert.Throws<ArgumentException>(() =>
            new ServiceCollection().AddWaverless(waverless => Add(waverless, address!))
        );

        Assert.DoesNotContain("secret", failure.Message);
    }
}
