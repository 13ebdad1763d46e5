using System.Text;
using System.Text.Json;
using ModelContextProtocol.Client;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;
using RabbitMQ.Client;

namespace Connectors;

/// <summary>Uses the host as an agent and as a supplier would.</summary>
internal static class Tour
{
    public static async Task RunAsync(Uri url, string? broker)
    {
        await using var agent = await McpClient.CreateAsync(
            new HttpClientTransport(new() { Endpoint = new(url, "/mcp") }),
            new()
            {
                Handlers = new() { ElicitationHandler = AcceptAsync },

                // After a slow first response, the client would fall back to a protocol without tasks.
                DiscoverProbeTimeout = Timeout.InfiniteTimeSpan,
            }
        );
        var tools = string.Join(", ", (await agent.ListToolsAsync()).Select(tool => tool.Name));
        Expect(tools == "shop_receive, shop_refund, shop_stock", $"the tools are {tools}");
        await CallAsync(agent, "shop_receive", new { delivery = new Delivery("tea", 5) });
        Expect(
            await CallAsync(agent, "shop_stock", new { item = "tea" }) == "5",
            "5 tea are in stock"
        );
        if (broker is null)
        {
            await RefundAsync(agent);
            Console.WriteLine(
                "For the part with RabbitMQ, run `docker run -p 127.0.0.1:5672:5672 rabbitmq:4`, and set "
                    + "ConnectionStrings__rabbitmq=amqp://guest:guest@localhost"
            );
        }
        else
        {
            await UseBrokerAsync(agent, broker);
        }

        Console.WriteLine("All steps passed.");
    }

    private static async Task UseBrokerAsync(McpClient agent, string broker)
    {
        await using var connection = await new ConnectionFactory
        {
            Uri = new(broker),
        }.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync(new(true, true));
        await channel.ExchangeDeclareAsync("sample", ExchangeType.Topic, durable: true);
        var refunds = (await channel.QueueDeclareAsync()).QueueName;
        await channel.QueueBindAsync(refunds, "sample", "refunded");

        // The same message is sent until the host has bound its queue and shows the result, and once more.
        var repeated = Guid.NewGuid().ToString();
        await UntilAsync(async () => await DeliverAsync(repeated, 10) != "5");
        await DeliverAsync(repeated, 10);
        await DeliverAsync(Guid.NewGuid().ToString(), 1);
        await UntilAsync(async () =>
            await CallAsync(agent, "shop_stock", new { item = "tea" }) == "16"
        );
        Expect(true, "a repeated message has counted once");

        await RefundAsync(agent);
        BasicGetResult? refund = null;
        await UntilAsync(async () =>
            (refund = await channel.BasicGetAsync(refunds, autoAck: true)) is not null
        );
        var body = Encoding.UTF8.GetString(refund!.Body.Span);
        Expect(body.Contains("tea", StringComparison.Ordinal), $"the supplier has received {body}");

        async Task<string?> DeliverAsync(string id, int count)
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(
                new Delivery("tea", count),
                JsonSerializerOptions.Web
            );
            await channel.BasicPublishAsync(
                "sample",
                "delivered",
                false,
                new BasicProperties { MessageId = id },
                json
            );
            return await CallAsync(agent, "shop_stock", new { item = "tea" });
        }
    }

    private static async Task RefundAsync(McpClient agent) =>
        Expect(
            await CallAsync(agent, "shop_refund", new { delivery = new Delivery("tea", 2) })
                == "refunded",
            "the workflow has run as a task"
        );

    private static ValueTask<ElicitResult> AcceptAsync(
        ElicitRequestParams? question,
        CancellationToken ct
    )
    {
        Console.WriteLine($"the user is asked: {question?.Message}");
        return new(new ElicitResult { Action = "accept" });
    }

    private static async Task<string?> CallAsync(McpClient agent, string tool, object arguments)
    {
        var json = JsonSerializer.SerializeToElement(arguments, JsonSerializerOptions.Web);
        var result = await agent.CallToolWithPollingAsync(
            new() { Name = tool, Arguments = json.Deserialize<Dictionary<string, JsonElement>>() }
        );
        var text = result.Content.OfType<TextContentBlock>().FirstOrDefault()?.Text;
        return result.IsError == true ? throw new InvalidOperationException(text) : text;
    }

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!await condition())
        {
            await Task.Delay(100, timeout.Token);
        }
    }

    private static void Expect(bool holds, string fact) =>
        Console.WriteLine(
            holds ? $"ok: {fact}" : throw new InvalidOperationException($"Not true: {fact}")
        );
}
