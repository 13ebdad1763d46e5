using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Connectors.Support;
using Waverless.Hosting.Connectors;
using Waverless.Kv;

namespace Waverless.Connectors.Seam;

public sealed class SinkHealthTests
{
    [DeepRunFact]
    public async Task A_sink_is_degraded_until_all_its_failed_messages_are_sent()
    {
        var sink = new Sink();
        await using var host = await WebHost.StartAsync(waverless =>
            waverless.AddMessageSink("out", "shop/out", _ => sink)
        );
        var store = host.Services.GetRequiredKeyedService<IKvStore>("shop");
        await store.EnqueueTextAsync("shop/out", "stuck");
        await Eventually.HoldsAsync(async () =>
            (await host.ReadProblemsAsync()).Contains("No room")
        );

        await store.EnqueueTextAsync("shop/out", "late", new() { OrderingKey = "k" });
        await store.EnqueueTextAsync("shop/out", "next", new() { OrderingKey = "k" });
        await Eventually.HoldsAsync(() => sink.Seen.ContainsKey("next"));
        Assert.Contains("No room", await host.ReadProblemsAsync());

        sink.HasRoom = true;
        await Eventually.HoldsAsync(async () => await host.ReadProblemsAsync() is "");
    }

    private sealed class Sink : IMessageSink
    {
        public ConcurrentDictionary<string, bool> Seen { get; } = [];

        public bool HasRoom { get; set; }

        public ValueTask SendAsync(ConnectorMessage message, CancellationToken ct)
        {
            var text = Encoding.UTF8.GetString(message.Payload.Span);
            return Seen.TryAdd(text, true) || (text == "stuck" && !HasRoom)
                ? throw new SinkUnavailableException("No room.", null)
                : default;
        }
    }
}
