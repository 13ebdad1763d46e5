using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Permissions;
using Waverless.Runtime;

namespace Waverless.Testing;

/// <summary>The component exports only an HTTP handler, and stores payloads that begin with "in_".</summary>
public sealed class ComponentTests
{
    [Fact]
    public async Task Calls_messages_and_key_events_run_an_HTTP_component()
    {
        await using var host = await StartAsync();
        var store = host.Store("app");

        Assert.Equal("in_call", (await host.Invoke("test/call")).Text);
        await store.EnqueueTextAsync("web", "in_message");
        await store.CommitAsync(new KvBatch().Set("in_key", "1"u8));
        await host.RunUntilIdleAsync();

        foreach (var cause in (string[])["call", "message", "key"])
        {
            Assert.Equal("1", await store.GetTextAsync($"seen/in_{cause}"));
        }
    }

    [Fact]
    public async Task A_component_sleeps_on_the_test_clock()
    {
        await using var host = await StartAsync();

        await host.Store("app").EnqueueTextAsync("web", "nap");

        await host.AdvanceAsync(TimeSpan.FromSeconds(4));
        Assert.Empty(host.Invocations.Of("app/web"));
        await host.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Single(host.Invocations.Of("app/web"));
    }

    [Fact]
    public async Task The_clock_does_not_move_while_a_component_waits_for_a_server()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await using var host = await StartAsync($"'{server.LocalEndpoint}'");
        var start = host.Time.GetUtcNow();
        await host.Store("app").EnqueueTextAsync("web", $"{server.LocalEndpoint}/");
        using var client = await server.AcceptSocketAsync().WaitAsync(TimeSpan.FromSeconds(30));

        var advancing = host.AdvanceAsync(TimeSpan.FromMinutes(5));
        await Task.Delay(300);
        await client.SendAsync("HTTP/1.1 204 No Content\r\n\r\n"u8.ToArray());
        await advancing;

        var run = Assert.Single(host.Invocations.Of("app/web"));
        Assert.Equal(("204 ", start), (run.Result.Text, run.Time));
    }

    private static async Task<WaverlessTestHost> StartAsync(string server = "")
    {
        var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "test/call",
                async (FunctionContext context) =>
                    (await context.CallAsync("app/web", Payload.FromText("in_call"))).Text,
                f => f.Calls("app/web")
            )
        );
        var manifest = $$"""
            fns:
              web:
                rpc:
                messages:
                http_out: [{{server}}]
                kvs: {"in_{}": [get], "seen/{*}": [set]}
                condition: {kv_set: 0}
            """;
        var wasm = await File.ReadAllBytesAsync(
            Path.Combine(AppContext.BaseDirectory, "component.wasm")
        );
        await host.Apps.DeployAsync(
            "app",
            AppSource.FromFiles([
                new("app.wasm", wasm),
                new("app.yaml", Encoding.UTF8.GetBytes(manifest)),
            ])
        );
        return host;
    }
}
