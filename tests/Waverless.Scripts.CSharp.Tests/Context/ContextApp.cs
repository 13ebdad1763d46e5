using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;

namespace Waverless.Scripts.CSharp.Context;

/// <summary>A script that uses every member of its context.</summary>
public sealed class ContextApp : IAsyncLifetime
{
    private const string Source = """
        using System.Net.Http.Json;

        public class Uses(ScriptContext context)
        {
            public async Task<object?[]> Keys()
            {
                var store = context.Store;
                await store.SetAsync("k/1", long.MaxValue);
                await store.SetAsync("k/2", 2, TimeSpan.FromHours(1));
                await store.SetAsync("k/3", 3);
                await store.SetBytesAsync("raw", [255, 0]);
                await store.DeleteAsync("k/3");
                var first = await store.ListAsync<long>("k/", 1, reverse: true);
                var rest = await store.ListAsync<long>("k/", reverse: true, cursor: first.Cursor);
                return [first.Entries, rest, await store.GetAsync<int?>("k/3"),
                    await store.GetBytesAsync("raw"), (await store.ListKeysAsync("k/")).Keys];
            }

            public async Task<object?[]> Grant()
            {
                Host.Quote quote = await context.Grants.PricesAsync("a");
                var count = await context.Grants.CallAsync<int>("count", new[] { "a", "b" });
                return [quote.Price.Amount, count, context.Grants.Names.Order()];
            }

            public async Task<string[]> Refusals() =>
            [
                await Refusal(() => context.Grants.PricesAsync("none")),
                await Refusal(() => context.SendAsync("other/run")),
                await Refusal(() => context.Timers.SetAsync("t", "mark")),
                await Refusal(() => context.Store.SetAsync("\ud800", 1)),
            ];

            public object?[] Facts()
            {
                var call = context.Invocation;
                context.Log.Information("Facts were read.");
                return [call.App, call.Function, call.Attempt, call.Event, context.Request,
                    context.GetConfig("color"), context.GetConfig("none"), context.GetSecret("token").Length];
            }

            public async Task<object[]> Start()
            {
                await context.SendAsync("mark", "sent", TimeSpan.FromTicks(15));
                await context.Timers.SetAsync("a", "mark", "timer", delay: TimeSpan.FromMilliseconds(1));
                await context.Timers.DeleteAsync("b");
                var job = await context.StartJobAsync("mark", "job");
                return [job.Length > 0, await context.CallAsync<string>("echo", "a\"b")];
            }

            public string Echo(string text) => text;

            public Task<string?> Read(string key) => context.Store.GetAsync<string>(key);

            public Task Mark(string key)
            {
                if (key == "job") context.ReportProgress(0.5, "half");
                context.AppendOutput(key);
                return context.Store.SetAsync(key, context.Invocation.Event?.Kind ?? "no event");
            }

            public string Web(int number)
            {
                var request = context.Request!;
                context.Response.SetStatus(201);
                context.Response.AddHeader("x-answer", request.Headers["Accept-Language"]);
                return $"{request.Method} {request.Path} {request.Query} {number} "
                    + Convert.ToHexString(request.Body.Span);
            }

            public async Task<object?[]> Fetch(string url)
            {
                try
                {
                    context.Http.DefaultRequestHeaders.Add("x-tenant", "acme");
                    using var response = await context.Http.PostAsJsonAsync(url, new { Count = 2 });
                    return [(int)response.StatusCode, response.Content.Headers.ContentType?.MediaType,
                        await response.Content.ReadFromJsonAsync<int>()];
                }
                catch (HttpRequestException error)
                {
                    return [((HostException)error.InnerException!).Code];
                }
            }

            static async Task<string> Refusal(Func<Task> run)
            {
                try { await run(); return "accepted"; }
                catch (Exception error) { return (error as HostException)?.Code ?? error.GetType().Name; }
            }
        }
        """;

    internal ScriptTestHost Host { get; private set; } = null!;

    /// <summary>The only server to which the script may send requests.</summary>
    internal TcpListener Server { get; } = new(IPAddress.Loopback, 0);

    public async ValueTask InitializeAsync()
    {
        if (!FullRun.IsSelected)
        {
            return;
        }

        Server.Start();
        Host = await ScriptTestHost.StartAsync(
            scripts =>
                scripts
                    .AddCSharp()
                    .Grant(
                        "prices",
                        (string sku) =>
                            sku == "a"
                                ? new Quote(new(0.1234567890123456789012m))
                                : throw new GrantException("No such product.")
                                {
                                    Code = "unknown_sku",
                                }
                    )
                    .Grant("count", (string[] items) => items.Length),
            settings: new() { ["Waverless:Secrets:uses:token"] = "12345678" }
        );
        await Host.DeployAsync(
            "uses",
            Script
                .CSharp(Source)
                .Configure(
                    "facts",
                    function => function.Config("color", "red").Set("secrets: [token]")
                )
                .Configure(function => function.Sends("mark"))
                .Configure("web", function => function.Http(HttpVerb.Post))
                .Configure("fetch", function => function.HttpOut($"{Server.LocalEndpoint}"))
        );
    }

    public ValueTask DisposeAsync()
    {
        Server.Dispose();
        return Host?.DisposeAsync() ?? default;
    }

    internal sealed record Quote(Money Price);

    internal sealed record Money(decimal Amount);
}
