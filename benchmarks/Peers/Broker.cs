using System.Collections.Concurrent;
using System.Text.Json;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

/// <summary>A message from the broker. Its handler stores one item and publishes an Accepted.</summary>
public sealed record Placed(int Run, int N);

public sealed record Accepted(int Run, int N);

/// <summary>The client that fills a product's input queue and empties its output queue.</summary>
public sealed class Broker
{
    private readonly ConcurrentDictionary<Accepted, bool> _received = new();
    private IChannel _channel = null!;

    public static string Address => Environment.GetEnvironmentVariable("BENCH_BROKER") ?? "amqp://";

    public static string Input => $"in-{Bench.Number("BENCH_PORT", 0)}";

    public static string Output => $"out-{Bench.Number("BENCH_PORT", 0)}";

    public static Broker Client { get; } = new();

    /// <summary>Creates durable classic queues, so that all products use the same kind.</summary>
    public async Task ConnectAsync()
    {
        var factory = new ConnectionFactory { Uri = new(Address) };
        _channel = await (await factory.CreateConnectionAsync()).CreateChannelAsync();
        await _channel.QueueDeclareAsync(Input, true, false, false);
        await _channel.QueueDeclareAsync(Output, true, false, false);
        var consumer = new AsyncEventingBasicConsumer(_channel);
        consumer.ReceivedAsync += (_, delivery) =>
        {
            var json = delivery.Body.Span;
            var accepted = JsonSerializer.Deserialize<Accepted>(json, JsonSerializerOptions.Web)!;
            if (_received.TryAdd(accepted, true))
                Bench.Handled(accepted.Run);
            return Task.CompletedTask;
        };
        await _channel.BasicConsumeAsync(Output, autoAck: true, consumer);
    }

    public async Task SendAsync(int run, int n) =>
        await _channel.BasicPublishAsync(
            "",
            Input,
            mandatory: true,
            new BasicProperties
            {
                Persistent = true,
                MessageId = $"{Guid.CreateVersion7()}",
                ContentType = "application/json",
            },
            JsonSerializer.SerializeToUtf8Bytes(new Placed(run, n), JsonSerializerOptions.Web)
        );
}
