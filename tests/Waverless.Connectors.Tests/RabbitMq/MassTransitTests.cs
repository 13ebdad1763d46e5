using System.Collections.Concurrent;
using System.Diagnostics;
using MassTransit;
using MassTransit.RabbitMqTransport;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Connectors.Guides;
using Waverless.Connectors.Support;
using Waverless.Events;
using Waverless.RabbitMQ;
using Waverless.Runtime;

namespace Waverless.Connectors.RabbitMq;

public sealed class MassTransitTests(RabbitServer server) : IClassFixture<RabbitServer>
{
    private readonly string _queue = $"q{Guid.NewGuid():N}";

    public interface IPayment
    {
        decimal Amount { get; }
    }

    [Fact]
    public void Types_have_the_names_that_MassTransit_gives_them()
    {
        Check<Order>();
        Check<Invoice>();
        Check<Fault<Invoice>>();
        Check<Pair<Invoice, Pair<Order, int>>>();
        Check<Pair<Order, int>.Matched>();
        Check<Pair<Invoice[], List<int>[]>>();
        Check<Renamed>();
        Check<Derived>();

        static void Check<T>()
            where T : class
        {
            var exchanges = new MessageEntityNameFormatter<T>(
                new MessageNameFormatterEntityNameFormatter(new RabbitMqMessageNameFormatter())
            );
            Assert.Equal(MessageUrn.ForTypeString<T>(), MassTransitNames.UrnOf(typeof(T)));
            Assert.Equal(exchanges.FormatEntityName(), MassTransitNames.ExchangeOf(typeof(T)));
        }
    }

    [DeepRunFact]
    public async Task A_function_consumes_from_MassTransit_and_publishes_to_a_consumer_of_an_interface()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "MassTransit",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        var payments =
            new ConcurrentQueue<(ConsumeContext<IPayment> Context, ActivityTraceId? Trace)>();
        await using var channel = await server.OpenAsync();
        await using var bus = await StartBusAsync(rabbit =>
            rabbit.ReceiveEndpoint(
                $"{_queue}-payments",
                endpoint =>
                    endpoint.Handler<IPayment>(context =>
                    {
                        payments.Enqueue((context, Activity.Current?.TraceId));
                        return Task.CompletedTask;
                    })
            )
        );
        await channel.QueueDeclareAsync(_queue, true, false, false, null);
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddRabbitMq(
                    server.Address,
                    rabbit =>
                        rabbit
                            .Consume(_queue, "shop/pay", queue => queue.FromMassTransit<Invoice>())
                            .PublishMassTransit<Payment>("shop/paid")
                            .PublishHeaders("color")
                )
                .AddFunction(
                    "shop/pay",
                    (Invoice invoice, FunctionContext context) =>
                        context.EnqueueJsonAsync(
                            "shop/paid",
                            new Payment(invoice.Amount, invoice.Due)
                        ),
                    f => f.OnMessage().Sends("shop/paid")
                )
        );
        await Eventually.HoldsAsync(async () => await channel.ConsumerCountAsync(_queue) == 1);
        var (id, correlation, conversation) = (Guid.NewGuid(), Guid.NewGuid(), Guid.NewGuid());
        using var activity = new Activity("order").Start();

        await bus.Control.Publish(
            new Invoice(decimal.MaxValue / 100, DayOfWeek.Friday),
            context =>
            {
                (context.MessageId, context.CorrelationId, context.ConversationId) = (
                    id,
                    correlation,
                    conversation
                );
                context.Headers.Set("color", "red");
                context.Headers.Set("private", "yes");
            }
        );

        await Eventually.HoldsAsync(() => !payments.IsEmpty);
        var (paid, trace) = Assert.Single(payments);
        Assert.True(paid.TryGetMessage<Payment>(out var payment));
        Assert.Equal(new(decimal.MaxValue / 100, DayOfWeek.Friday), payment.Message);
        Assert.Equal((correlation, conversation), (paid.CorrelationId, paid.ConversationId));
        Assert.NotEqual(id, paid.MessageId);
        Assert.Equal(
            ("red", null),
            (paid.Headers.Get<string>("color"), paid.Headers.Get<string>("private"))
        );
        Assert.Equal(activity.TraceId, trace);
    }

    [DeepRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(Faults.Functions)]
    public async Task Without_a_declaration_only_the_type_of_the_parameter_runs(bool isRaw)
    {
        await using var channel = await server.OpenAsync();
        await using var bus = await StartBusAsync(rabbit =>
        {
            if (isRaw)
            {
                rabbit.UseRawJsonSerializer(isDefault: true);
            }
        });
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddOrderFunctions()
                .AddRabbitMq(
                    server.Address,
                    rabbit =>
                        rabbit
                            .Consume(_queue, "orders/accept", queue => queue.Arguments.Clear())
                            .Publish("orders/accepted", "", $"{_queue}-out")
                )
        );
        await channel.DeclareAsync($"{_queue}-out");
        var endpoint = await bus.Control.GetSendEndpoint(new($"queue:{_queue}"));

        await endpoint.Send(new Invoice(1, DayOfWeek.Monday));
        await endpoint.Send(new Order("7", "tea"), context => context.Headers.Set("color", "red"));

        var sent = await channel.ReceiveAsync($"{_queue}-out");
        Assert.Equal("""{"id":"7","item":"tea"}"""u8.ToArray(), sent.Body.ToArray());
        Assert.Null(sent.HeaderOf("color"));
        var letter = Assert.Single((await host.Get<IDeadLetters>().ListAsync(new())).Letters);
        Assert.Contains(MessageUrn.ForTypeString<Invoice>(), letter.LastError!.Value.Text);
    }

    private async Task<RunningBus> StartBusAsync(Action<IRabbitMqBusFactoryConfigurator> configure)
    {
        Environment.SetEnvironmentVariable("MASSTRANSIT_USAGE_TELEMETRY", "false");
        var bus = Bus.Factory.CreateUsingRabbitMq(rabbit =>
        {
            rabbit.Host(new Uri(server.Address));
            configure(rabbit);
        });
        await bus.StartAsync(TimeSpan.FromMinutes(3));
        return new(bus);
    }

    public sealed record Invoice(decimal Amount, DayOfWeek Due);

    public sealed record Payment(decimal Amount, DayOfWeek Due) : IPayment;

    public sealed record Pair<TFirst, TSecond>
    {
        internal sealed record Matched;
    }

    [MessageUrn("renamed"), EntityName("renamed-events")]
    public abstract record Renamed;

    public sealed record Derived : Renamed;

    private sealed record RunningBus(IBusControl Control) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await Control.StopAsync(CancellationToken.None);
    }
}
