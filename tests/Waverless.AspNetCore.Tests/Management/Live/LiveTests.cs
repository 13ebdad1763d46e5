using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.AspNetCore.Hosts;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management.Live;

/// <summary>Live events of the management API.</summary>
public sealed class LiveTests
{
    private const string Api = "/_waverless/api/v1/";

    [Fact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task Function_log_lines_are_listed_with_their_invocation_ids()
    {
        await using var node = await StartAsync();
        await node.Client.GetStringAsync("/app/talk");
        var lines = await LinesAsync(node, "logs?function=app/talk");
        Assert.Equal(["one", "two"], lines.Select(line => line.GetProperty("text").GetString()));
        Assert.Equal("warning", lines[1].GetProperty("level").GetString());
        var id = lines[0].GetProperty("invocation").GetString();
        using var response = await node.Client.GetAsync($"{Api}invocations/{id}");
        var invocation = await response.JsonAsync();
        Assert.Equal("app/talk", invocation.GetProperty("function").GetString());
        Assert.Single(await LinesAsync(node, "logs?app=app&level=warning"));
        using var wrong = await node.Client.GetAsync(Api + "logs?level=loud");
        await wrong.ProblemAsync(400, "bad_request");
    }

    [Fact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task The_log_can_be_read_from_a_time_or_from_a_previous_position()
    {
        await using var node = await StartAsync();
        await node.Client.GetStringAsync("/app/talk");
        var lines = await LinesAsync(node, "logs?app=app&since=2020-01-01");
        Assert.Equal(2, lines.Count);
        Assert.Empty(await LinesAsync(node, "logs?app=app&since=2999-01-01T00:00:00Z"));
        using var all = await node.Client.GetAsync(Api + "logs");
        var position = (await all.JsonAsync()).GetProperty("position").GetString();
        Assert.Empty(await LinesAsync(node, "logs?app=app&since=" + position));
        using var wrong = await node.Client.GetAsync(Api + "logs?since=lately");
        await wrong.ProblemAsync(400, "bad_request");
    }

    [Fact]
    public async Task Process_output_appears_in_the_log_of_its_app()
    {
        await using var node = await StartAsync();
        var log = node.Services.GetRequiredService<ILoggerFactory>();
        log.CreateLogger("Waverless.Functions.app").LogInformation("printed");
        log.CreateLogger("Waverless.Functions.apple").LogInformation("by another");
        var line = Assert.Single(await LinesAsync(node, "logs?app=app"));
        Assert.Equal("printed", line.GetProperty("text").GetString());
        Assert.Equal("app", line.GetProperty("app").GetString());
    }

    [Fact]
    public async Task Framework_logs_below_warning_level_are_not_kept()
    {
        await using var node = await StartAsync();
        var log = node.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Microsoft.X");
        Assert.False(log.IsEnabled(LogLevel.Information));
        log.LogWarning("look");
        var line = Assert.Single(await LinesAsync(node, "logs?text=look"));
        Assert.Equal("Microsoft.X", line.GetProperty("category").GetString());
    }

    [FullRunFact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task The_log_stream_delivers_new_lines_in_order()
    {
        await using var node = await StartAsync();
        await node.Client.GetStringAsync("/app/talk");
        using var events = await EventReader.OpenAsync(node.Client, Api + "logs/stream?app=app");
        await node.Client.GetStringAsync("/app/talk");
        await node.Client.GetStringAsync("/app/talk");
        var texts = new List<string?>();
        for (var i = 0; i < 4; i++)
        {
            texts.Add((await events.NextAsync()).Data.GetProperty("text").GetString());
        }

        Assert.Equal(["one", "two", "one", "two"], texts);
    }

    [FullRunFact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task The_event_stream_delivers_the_overview_deployments_and_failures()
    {
        await using var node = await StartAsync();
        using var events = await EventReader.OpenAsync(node.Client, Api + "events/stream");
        var (_, overview) = await events.NextAsync((name, _) => name == "overview");
        Assert.Equal(1, overview.GetProperty("apps").GetInt32());

        using (await node.Client.GetAsync("/app/fail"))
        using (var form = Zip.Form(("more", Zip.App("x"))))
        using (var upload = await node.Client.PostAsync("/appmgmt/upload_app", form))
        {
            Assert.True(upload.IsSuccessStatusCode, await upload.Content.ReadAsStringAsync());
        }

        var told = new Dictionary<string, JsonElement>();
        while (!told.ContainsKey("deployed") || !told.ContainsKey("failure"))
        {
            var (name, data) = await events.NextAsync();
            told[name!] = data;
        }

        Assert.Equal("more", told["deployed"].GetProperty("app").GetString());
        Assert.Equal("app/fail", told["failure"].GetProperty("function").GetString());
    }

    [Fact]
    public async Task A_listener_above_the_limit_gets_503_and_streams_end_when_the_host_stops()
    {
        var node = await StartAsync();
        var events = new List<EventReader>();
        for (var i = 0; i < EventStreams.ListenersMax; i++)
        {
            events.Add(await EventReader.OpenAsync(node.Client, Api + "events/stream"));
        }

        using (var refused = await node.Client.GetAsync(Api + "events/stream"))
        {
            await refused.ProblemAsync(503, "overloaded");
        }

        var ends = Task.WhenAll(events.Select(one => one.EndAsync()));
        await node.Services.GetRequiredService<Microsoft.Extensions.Hosting.IHost>().StopAsync();
        await ends;
        events.ForEach(one => one.Dispose());
        await node.DisposeAsync();
    }

    [FullRunFact]
    public async Task The_listener_limit_holds_for_a_thousand_concurrent_connections()
    {
        await using var node = await StartAsync();
        using var client = new HttpClient { BaseAddress = node.Address };
        var responses = await Task.WhenAll(
            Enumerable
                .Range(0, 1_000)
                .Select(_ =>
                    client.GetAsync(Api + "events/stream", HttpCompletionOption.ResponseHeadersRead)
                )
        );
        var served = responses.Where(response => response.IsSuccessStatusCode).ToList();
        Assert.InRange(served.Count, 1, EventStreams.ListenersMax);
        foreach (var refused in responses.Except(served))
        {
            await refused.ProblemAsync(503, "overloaded");
        }

        // When they disconnect, other clients can connect.
        client.CancelPendingRequests();
        served.ForEach(response => response.Dispose());
        await Eventually.HoldsAsync(async () =>
        {
            using var next = await node.Client.GetAsync(
                Api + "events/stream",
                HttpCompletionOption.ResponseHeadersRead
            );
            return next.IsSuccessStatusCode;
        });
    }

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(
            node =>
                node.AddFunction("app/talk", Talk, f => f.Get())
                    .AddFunction(
                        "app/fail",
                        string () => throw new InvalidOperationException("broken"),
                        f => f.Get()
                    ),
            build: host => host.Services.AddSingleton<IFunctionRuntime, FakeJarRuntime>()
        );

    private static string Talk(FunctionContext call)
    {
        call.Log(LogLevel.Information, "one");
        call.Log(LogLevel.Warning, "two");
        return "said";
    }

    private static async Task<List<JsonElement>> LinesAsync(WebNode node, string path)
    {
        using var response = await node.Client.GetAsync(Api + path);
        return [.. (await response.JsonAsync()).GetProperty("lines").EnumerateArray()];
    }
}
