using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using NATS.Client.Core;
using NATS.Client.JetStream;
using Waverless.Connectors.Support;
using Waverless.Hosting.Connectors;
using Waverless.SampleProcesses;

namespace Waverless.Connectors.Guides;

/// <summary>The source of docs/guides/extending.md.</summary>
public sealed class JetStreamGuide
{
    [FullRunFact]
    [ExpectsLog(LogId.SourceFailed)]
    public async Task Each_message_runs_once_also_if_the_stream_is_read_again_or_recreated()
    {
        var (program, port) = (Programs.Require("nats-server"), FreePorts.Find());
        var folder = Directory.CreateTempSubdirectory("nats");
        await using var server = ChildProcess.StartAt(
            program,
            "-js",
            "-a",
            "127.0.0.1",
            "-p",
            $"{port}",
            "-sd",
            folder.FullName
        );
        await server.WaitForLineAsync("Server is ready");
        var url = $"nats://127.0.0.1:{port}";
        await using var nats = new NatsConnection(new() { Url = url });
        var streams = new NatsJSContext(nats);
        var runs = new ConcurrentQueue<string>();
        await PublishAsync("first");

        await using (
            var host = await WebHost.StartAsync(waverless =>
            {
                waverless.AddFunction(
                    "shop/order",
                    (string text) => runs.Enqueue(text),
                    f => f.OnMessage()
                );
                waverless.AddMessageSource(
                    "nats:orders",
                    "shop/order",
                    _ => new JetStreamSource(url, "orders")
                );
            })
        )
        {
            await DrainAsync(200);
            await streams.DeleteConsumerAsync("orders", "waverless");
            await DrainAsync(200);
            await streams.DeleteStreamAsync("orders");
            await PublishAsync("second");
            await DrainAsync(400);
        }

        Assert.Equal(400, runs.Count);
        Assert.Distinct(runs);
        await server.KillAsync();
        folder.Delete(recursive: true);

        async Task PublishAsync(string prefix)
        {
            await streams.CreateStreamAsync(new("orders", ["orders"]));
            for (var n = 0; n < 200; n++)
            {
                (await streams.PublishAsync("orders", $"{prefix} {n}")).EnsureSuccess();
            }
        }

        Task DrainAsync(int total) =>
            Eventually.HoldsAsync(async () =>
                runs.Count >= total
                && await streams
                    .ListConsumersAsync("orders")
                    .AnyAsync(one => one.Info.AckFloor.StreamSeq == 200)
            );
    }
}

sealed class JetStreamSource(string url, string stream) : IMessageSource
{
    public async Task RunAsync(SourceInbox inbox, CancellationToken ct)
    {
        await using var nats = new NatsConnection(new() { Url = url });
        var consumer = await new NatsJSContext(nats).CreateOrUpdateConsumerAsync(
            stream,
            new("waverless"),
            ct
        );
        inbox.ReportConnected();
        while (true)
        {
            var options = new NatsJSFetchOpts { MaxMsgs = 100, Expires = TimeSpan.FromSeconds(1) };
            var batch = await consumer
                .FetchAsync<byte[]>(options, cancellationToken: ct)
                .ToListAsync(ct);
            var messages = batch.ConvertAll(one => new ConnectorMessage
            {
                Payload = one.Data,
                // The numbers of a recreated stream start again.
                Id = $"{one.Metadata!.Value.Sequence.Stream} {one.Metadata.Value.Timestamp:O}",
            });
            var oversized = await inbox.StoreAsync(messages, ct);
            foreach (var (_, one) in batch.Index().Where(one => !oversized.Contains(one.Index)))
            {
                await one.AckAsync(cancellationToken: ct);
            }

            await consumer.RefreshAsync(ct); // Throws if the consumer has been deleted.
        }
    }
}
