using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RabbitMQ.Client;
using Waverless.Connectors.Support;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.RabbitMQ;
using Waverless.Runtime;

namespace Waverless.Connectors.RabbitMq;

public sealed class DeliveryTests(RabbitServer server) : IClassFixture<RabbitServer>
{
    private static readonly FlowTarget Take = FlowTarget.ForFunction("shop/take");

    private readonly string _queue = $"q{Guid.NewGuid():N}";
    private readonly ConcurrentQueue<string> _runs = [];

    [DeepRunTheory]
    [InlineData(QueueOrder.None, 0)]
    [InlineData(QueueOrder.RoutingKey, 2)]
    public async Task Pauses_with_a_full_backlog_do_not_use_up_the_delivery_limit(
        QueueOrder order,
        int limit
    )
    {
        await using var channel = await server.OpenAsync();
        await DeclareAsync(
            channel,
            "",
            ("x-queue-type", "quorum"),
            ("x-delivery-limit", limit),
            ("x-single-active-consumer", true)
        );
        await FillAsync(channel, 60);
        var gate = new TaskCompletionSource();
        await using var host = await StartAsync(
            gate.Task,
            queue => (queue.Order, queue.Arguments["x-delivery-limit"]) = (order, limit)
        );
        await Eventually.HoldsAsync(async () => await channel.MessageCountAsync(_queue) <= 45);

        for (var round = 0; round < 4; round++)
        {
            // The source polls for pauses.
            await Task.Delay(400);
            await host.Get<IFlowControl>().PauseAsync(Take);
            await Task.Delay(400);
            await host.Get<IFlowControl>().ResumeAsync(Take);
        }

        gate.SetResult();

        await Eventually.HoldsAsync(() => _runs.Count >= 60);
        var numbers = _runs.Select(int.Parse);
        Assert.Equal(Enumerable.Range(0, 60), order == QueueOrder.None ? numbers.Order() : numbers);
    }

    [DeepRunFact]
    public async Task A_stop_with_a_full_backlog_returns_no_message()
    {
        await using var channel = await server.OpenAsync();
        await DeclareAsync(channel, "", ("x-queue-type", "quorum"));
        await FillAsync(channel, 60);
        await using (
            var host = await StartAsync(
                Task.FromException(new RetryLaterException(TimeSpan.FromSeconds(1)))
            )
        )
        {
            await Eventually.ReadAsync(
                host.ReadProblemsAsync,
                text => text.Contains("Receiving from")
            );
        }

        Assert.False((await channel.ReceiveAsync(_queue)).Redelivered);
    }

    [DeepRunFact]
    [ExpectsLog(LogId.SourceMessageRefused, LogId.SourceProblem)]
    public async Task An_oversized_message_that_cannot_move_is_kept_and_blocks_nothing()
    {
        await using var channel = await server.OpenAsync();
        await DeclareAsync(channel, "", ("x-queue-type", "quorum"), ("x-delivery-limit", 0));
        await DeclareAsync(
            channel,
            ".oversized",
            ("x-max-length", 1),
            ("x-overflow", "reject-publish")
        );
        await channel.SendAsync($"{_queue}.oversized", "first");
        await channel.SendAsync(_queue, new string('x', (1024 * 1024) + 1), "large");
        await using var host = await StartAsync();
        await Eventually.ReadAsync(host.ReadProblemsAsync, text => text.Contains("cannot move"));

        await channel.SendAsync(_queue, "small");
        await Eventually.HoldsAsync(() => !_runs.IsEmpty);
        await channel.ReceiveAsync($"{_queue}.oversized");

        Assert.Equal(
            "large",
            (await channel.ReceiveAsync($"{_queue}.oversized")).BasicProperties.MessageId
        );
    }

    [DeepRunFact]
    [ExpectsLog(LogId.SourceProblem, LogId.SourceFailed)]
    public async Task A_stream_shows_in_health()
    {
        await using var channel = await server.OpenAsync();
        await DeclareAsync(channel, "", ("x-queue-type", "stream"));

        await using var host = await StartAsync();

        Assert.Contains(
            "is not consumed",
            await Eventually.ReadAsync(host.ReadProblemsAsync, text => text.Contains("stream"))
        );
    }

    [DeepRunFact]
    public async Task A_full_queue_shows_in_health_and_causes_few_copies_in_other_queues()
    {
        await using var channel = await server.OpenAsync();
        await DeclareAsync(channel, "-out");
        await DeclareAsync(channel, "-full", ("x-max-length", 0), ("x-overflow", "reject-publish"));
        await channel.QueueBindAsync($"{_queue}-out", "amq.direct", _queue);
        await channel.QueueBindAsync($"{_queue}-full", "amq.direct", _queue);
        await using var host = await StartAsync();
        for (var number = 0; number < 8; number++)
        {
            await PublishAsync(host, new());
        }

        await Eventually.ReadAsync(host.ReadProblemsAsync, text => text.Contains("full"));
        await channel.QueueDeleteAsync($"{_queue}-full");
        await Eventually.ReadAsync(host.ReadProblemsAsync, text => text is "");

        Assert.InRange(await channel.MessageCountAsync($"{_queue}-out"), 9u, 30u);
    }

    [DeepRunFact]
    public async Task Priority_and_expiry_are_passed_on()
    {
        await using var channel = await server.OpenAsync();
        await DeclareAsync(channel, "");
        await DeclareAsync(channel, "-out");
        await channel.QueueBindAsync($"{_queue}-out", "amq.direct", _queue);
        await using var host = await StartAsync();
        var headers = new Dictionary<string, string>
        {
            ["amqp-priority"] = "3",
            ["amqp-expiration"] = "600000",
        };
        List<string> seen = [];

        foreach (
            var options in new MessageOptions[]
            {
                new() { Priority = MessagePriority.High },
                new() { Headers = headers },
            }
        )
        {
            await PublishAsync(host, options);
            var sent = (await channel.ReceiveAsync($"{_queue}-out")).BasicProperties;
            seen.Add($"{sent.Priority} {sent.Expiration}");
        }

        await channel.BasicPublishAsync(
            "",
            _queue,
            true,
            new BasicProperties { Priority = 5 },
            "?"u8.ToArray()
        );

        await Eventually.HoldsAsync(() => !_runs.IsEmpty);
        Assert.Equal(("9 ,3 600000", "High"), (string.Join(',', seen), Assert.Single(_runs)));
    }

    private static async Task PublishAsync(WebHost host, MessageOptions options) =>
        await host
            .Services.GetRequiredKeyedService<IKvStore>("shop")
            .EnqueueTextAsync("shop/out", "tea", options);

    private async Task DeclareAsync(
        IChannel channel,
        string suffix,
        params (string, object?)[] arguments
    ) =>
        await channel.QueueDeclareAsync(
            _queue + suffix,
            true,
            false,
            false,
            arguments.ToDictionary()
        );

    private async Task FillAsync(IChannel channel, int count)
    {
        for (var number = 0; number < count; number++)
        {
            await channel.SendAsync(_queue, $"{number}");
        }
    }

    private Task<WebHost> StartAsync(Task? gate = null, Action<QueueOptions>? configure = null) =>
        WebHost.StartAsync(waverless =>
            waverless
                .AddRabbitMq(
                    server.Address,
                    rabbit =>
                        rabbit
                            .Consume(
                                _queue,
                                "shop/take",
                                configure + (queue => queue.Prefetch = 10)
                            )
                            .Publish("shop/out", "amq.direct", _queue)
                )
                .AddFunction(
                    "shop/take",
                    async (string text, FunctionContext context) =>
                    {
                        await (gate ?? Task.CompletedTask);
                        _runs.Enqueue(text is "?" ? $"{context.Priority}" : text);
                    },
                    f => f.OnMessage().Timeout(TimeSpan.FromMinutes(5))
                )
                .Services.Configure<WaverlessOptions>(options => options.BacklogMax = 10)
        );
}
