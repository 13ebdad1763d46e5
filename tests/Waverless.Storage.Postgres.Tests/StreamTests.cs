using System.Net.ServerSentEvents;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres;

/// <summary>Every host streams responses, although only one host owns the function's data.</summary>
[ExpectsLog(Faults.Peers)]
public sealed class StreamTests
{
    private readonly Channel<bool> _received = Channel.CreateUnbounded<bool>();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task The_first_event_arrives_before_the_function_ends_and_its_writes_are_committed()
    {
        var database = SharedServer.NewSchema();
        await using var first = await StartAsync(database);
        await using var second = await StartAsync(database);
        var store = first.Services.GetRequiredKeyedService<IKvStore>("news");
        using var client = new HttpClient();
        client.DefaultRequestHeaders.Accept.ParseAdd("text/event-stream");

        foreach (var host in new[] { first, second })
        {
            foreach (var function in new[] { "items", "result" })
            {
                var name = $"{function}{new Uri(host.Urls.First()).Port}";
                await using var body = await client.GetStreamAsync(
                    new Uri($"{host.Urls.First()}/news/{function}?name={name}"),
                    Ct
                );
                var events = new List<string>();
                await foreach (var item in SseParser.Create(body).EnumerateAsync(Ct))
                {
                    events.Add(item.Data);
                    if (events.Count == 1)
                    {
                        _received.Writer.TryWrite(true);
                    }
                }

                Assert.Equal(["first", "last"], events);
                Assert.Equal(name, await store.GetTextAsync("reader", Ct));
            }
        }

        await second.StopAsync(Ct);
        await first.StopAsync(Ct);
    }

    private async Task<WebApplication> StartAsync(string database)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddWaverless(waverless =>
            waverless
                .UsePostgres(database)
                .AddFunction("news/items", ItemsAsync, f => f.Get().Writes("reader"))
                .AddFunction(
                    "news/result",
                    (string name, FunctionContext context) =>
                        Results.ServerSentEvents(ItemsAsync(name, context)),
                    f => f.Get().Writes("reader")
                )
        );
        var app = builder.Build();
        app.MapWaverless();
        await app.StartAsync(Ct);
        return app;
    }

    private async IAsyncEnumerable<SseItem<string>> ItemsAsync(string name, FunctionContext context)
    {
        await context.SetTextAsync("reader", name);
        yield return new SseItem<string>("first");
        await _received.Reader.ReadAsync(context.CancellationToken);
        yield return new SseItem<string>("last");
    }
}
