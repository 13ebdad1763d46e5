using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using Waverless.Connectors.Guides;
using Waverless.Connectors.Support;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.RabbitMQ;
using Waverless.Runtime;
using Waverless.SampleProcesses;
using Waverless.Tenancy;

namespace Waverless.Connectors.RabbitMq;

public sealed class BrokerTests(RabbitServer server) : IClassFixture<RabbitServer>
{
    private const string Trace = "0af7651916cd43dd8448eb211c80319c";

    private readonly string _queue = $"q{Guid.NewGuid():N}";
    private readonly ConcurrentQueue<string> _runs = [];

    [FullRunFact]
    public async Task Tenant_headers_and_trace_pass_from_a_queue_through_a_function_to_an_exchange()
    {
        await using var channel = await server.OpenAsync();
        await channel.DeclareAsync(_queue);
        await channel.DeclareAsync($"{_queue}-out");
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .UseTenants(_ => { })
                .AddRabbitMq(
                    server.Address,
                    rabbit =>
                        rabbit
                            .PublishHeaders("count", "ordering-key")
                            .Consume(_queue, "shop/take")
                            .Publish("shop/out", "", "nowhere")
                )
                .AddFunction(
                    "shop/take",
                    async (string text, FunctionContext context, ICurrentTenant tenant) =>
                        await context.EnqueueTextAsync(
                            "shop/out",
                            $"{text} {tenant.Id} {context.Headers["amqp-message-id"]} "
                                + $"{context.Headers["list"]}",
                            new()
                            {
                                Headers = new Dictionary<string, string>
                                {
                                    ["amqp-route-to"] = $"{_queue}-out",
                                },
                            }
                        ),
                    f => f.OnMessage().Sends("shop/out")
                )
        );

        await channel.SendAsync(
            _queue,
            "tea",
            "m1",
            ("tenant-id", "acme"),
            ("traceparent", $"00-{Trace}-b7ad6b7169203331-01"),
            ("count", 1.5),
            ("ordering-key", "k1"),
            ("list", new List<object> { 1, "ä" }),
            ("CC", new List<object> { "other" })
        );

        var sent = await channel.ReceiveAsync($"{_queue}-out");
        Assert.Equal("""tea acme m1 ["1","\u00E4"]""", Encoding.UTF8.GetString(sent.Body.Span));
        Assert.Equal(
            ("acme", "1.5", null),
            (sent.HeaderOf("tenant-id"), sent.HeaderOf("count"), sent.HeaderOf("CC"))
        );
        Assert.Equal("k1", sent.HeaderOf("ordering-key"));
        Assert.StartsWith($"00-{Trace}-", sent.HeaderOf("traceparent"));
        Assert.True(sent.BasicProperties.Persistent);
        Assert.NotEqual("m1", sent.BasicProperties.MessageId);
    }

    [FullRunFact]
    public async Task The_guide_consumes_a_bound_queue_and_publishes_the_result()
    {
        await using var channel = await server.OpenAsync();
        await using var host = await WebHost.StartAsync(waverless =>
            BrokersGuide.Add(waverless, server.Address)
        );
        await Eventually.HoldsAsync(async () => await CountConsumersAsync("orders") == 1);
        await channel.DeclareAsync(_queue);
        await channel.QueueBindAsync(_queue, "events", "order.accepted");

        await channel.BasicPublishAsync(
            "events",
            "order.placed",
            """{"id":"7","item":"tea"}"""u8.ToArray()
        );

        var sent = await channel.ReceiveAsync(_queue);
        Assert.Equal("""{"id":"7","item":"tea"}""", Encoding.UTF8.GetString(sent.Body.Span));
        Assert.Equal("application/json", sent.BasicProperties.ContentType);
    }

    [FullRunTheory]
    [InlineData("", "no queue for the routing key")]
    [InlineData("missing", "no exchange 'missing'")]
    [ExpectsLog(Faults.Functions)]
    public async Task An_unroutable_message_is_a_dead_letter_and_shows_in_health(
        string exchange,
        string reason
    )
    {
        await using var channel = await server.OpenAsync();
        await using var host = await WebHost.StartAsync(waverless =>
            waverless.AddRabbitMq(
                server.Address,
                rabbit => rabbit.Publish("shop/out", exchange, _queue, f => f.Retry(1))
            )
        );

        await host
            .Services.GetRequiredKeyedService<IKvStore>("shop")
            .EnqueueTextAsync("shop/out", "tea");

        var letter = await Eventually.FindAsync(async () =>
            (await host.Get<IDeadLetters>().ListAsync(new())).Letters is [var only] ? only : null
        );
        Assert.Contains(reason, letter.LastError!.Value.Text);
        Assert.Contains(reason, await host.ReadProblemsAsync());
    }

    [FullRunFact]
    [ExpectsLog(LogId.SourceMessageRefused)]
    public async Task A_message_above_the_limit_moves_to_a_queue_of_its_own_and_blocks_nothing()
    {
        await using var channel = await server.OpenAsync();
        await channel.DeclareAsync(_queue);
        await channel.SendAsync(_queue, new string('x', (1024 * 1024) + 1), "large");
        await channel.SendAsync(_queue, "small");

        await using var host = await StartAsync();

        await Eventually.HoldsAsync(() => !_runs.IsEmpty);
        await Eventually.HoldsAsync(async () =>
            await CountConsumersAsync($"{_queue}.oversized") == 0
        );
        Assert.Equal(
            "large",
            (await channel.ReceiveAsync($"{_queue}.oversized")).BasicProperties.MessageId
        );
        Assert.Equal(["small"], _runs);
        Assert.Contains("1048577 bytes", await host.ReadProblemsAsync());
    }

    [FullRunFact]
    public async Task During_a_pause_the_messages_stay_in_the_queue()
    {
        await using var channel = await server.OpenAsync();
        await using var host = await StartAsync();
        var (flow, target) = (host.Get<IFlowControl>(), FlowTarget.ForApp("shop"));
        await Eventually.HoldsAsync(async () => await CountConsumersAsync(_queue) == 1);

        await flow.PauseAsync(target);
        await Eventually.HoldsAsync(async () => await CountConsumersAsync(_queue) == 0);
        await channel.SendAsync(_queue, "tea");
        await Eventually.HoldsAsync(async () => await channel.MessageCountAsync(_queue) == 1);
        await flow.ResumeAsync(target);

        await Eventually.HoldsAsync(() => _runs.Count == 1);
    }

    [FullRunFact]
    public async Task A_full_backlog_stops_the_consumer_without_losing_or_repeating_messages()
    {
        await using var channel = await server.OpenAsync();
        await channel.DeclareAsync(_queue);
        await Task.WhenAll(Enumerable.Range(0, 300).Select(n => channel.SendAsync(_queue, $"{n}")));
        var gate = new TaskCompletionSource();
        await using var host = await StartAsync(
            queue => queue.Prefetch = 10,
            gate.Task,
            options => options.BacklogMax = 20
        );

        await Eventually.ReadAsync(host.ReadProblemsAsync, text => text.Contains("Receiving from"));
        Assert.InRange(await channel.MessageCountAsync(_queue), 200u, 299u);
        gate.SetResult();

        await Eventually.HoldsAsync(() => _runs.Count >= 300);
        Assert.Equal(Enumerable.Range(0, 300), _runs.Select(int.Parse).Order());
    }

    [FullRunFact]
    [ExpectsLog(LogId.SourceFailed)]
    public async Task An_ordered_queue_that_allows_several_consumers_is_refused()
    {
        await using var channel = await server.OpenAsync();
        await channel.DeclareAsync(_queue);
        await channel.SendAsync(_queue, "tea");

        await using var host = await StartAsync(queue => queue.Order = QueueOrder.RoutingKey);

        await Eventually.ReadAsync(
            host.ReadProblemsAsync,
            text => text.Contains("must be durable, and have")
        );
        Assert.Empty(_runs);
    }

    [FullRunFact]
    [ExpectsLog(LogId.SourceFailed)]
    public async Task A_deleted_queue_is_created_and_consumed_again()
    {
        await using var channel = await server.OpenAsync();
        await using var host = await StartAsync();
        await Eventually.HoldsAsync(async () => await CountConsumersAsync(_queue) == 1);

        await channel.QueueDeleteAsync(_queue);
        await Eventually.HoldsAsync(async () => await CountConsumersAsync(_queue) == 1);
        await channel.SendAsync(_queue, "tea");

        await Eventually.HoldsAsync(() => _runs.Count == 1);
    }

    [DeepRunFact]
    public async Task The_sample_passes_its_check()
    {
        await using var channel = await server.OpenAsync();
        var settings = new Dictionary<string, string>
        {
            ["ConnectionStrings__rabbitmq"] = server.Address,
        };

        await using var sample = ChildProcess.Start("Connectors", ["--check"], settings);

        Assert.True(await sample.WaitForExitAsync() == 0, sample.Output);
        Assert.Contains("the supplier has received", sample.Output);
    }

    /// <summary>Returns null if the queue does not exist.</summary>
    private async Task<uint?> CountConsumersAsync(string queue)
    {
        await using var channel = await server.OpenAsync();
        try
        {
            return await channel.ConsumerCountAsync(queue);
        }
        catch (OperationInterruptedException)
        {
            return null;
        }
    }

    private Task<WebHost> StartAsync(
        Action<QueueOptions>? queue = null,
        Task? gate = null,
        Action<WaverlessOptions>? options = null
    ) =>
        WebHost.StartAsync(waverless =>
            waverless
                .AddRabbitMq(server.Address, rabbit => rabbit.Consume(_queue, "shop/take", queue))
                .AddFunction(
                    "shop/take",
                    async (string text) =>
                    {
                        await (gate ?? Task.CompletedTask);
                        _runs.Enqueue(text);
                    },
                    f => f.OnMessage().Timeout(TimeSpan.FromMinutes(5))
                )
                .Services.Configure(options ?? (_ => { }))
        );
}
