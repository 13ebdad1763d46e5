using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Processes.Original.Wire;

namespace Waverless.Processes.Original;

/// <summary>Starts and calls of apps for the original Waverless.</summary>
public sealed class OriginalCallTests
{
    [Theory]
    [InlineData("io/serverless_lib/UdsBackend.class")]
    [InlineData("BOOT-INF/lib/serverless-lib-core-0.0.1-SNAPSHOT.jar")]
    public async Task A_jar_with_the_original_library_gets_the_socket_and_app_name_as_arguments(
        string entry
    )
    {
        await using var original = await OriginalNode.StartAsync(entry: entry);
        var calling = original.Node.CallAsync("echo", "{}");
        var arguments = await original.ArgumentsAsync();
        Assert.Equal(["-jar", "app.jar"], arguments[..2]);
        Assert.StartsWith("--agentSock=/", arguments[2], StringComparison.Ordinal);
        Assert.Equal("--appName=tested", arguments[3]);
        using var app = await OriginalClient.StartAsync(arguments[2]["--agentSock=".Length..]);
        await app.RespondAsync((await app.CalledAsync()).Task, "{}");
        Assert.True((await calling).IsCompleted);
    }

    [FullRunFact]
    public async Task A_jar_without_the_original_library_is_started_for_the_standard_protocol()
    {
        await using var other = await OriginalNode.StartAsync(entry: "org/other/UdsBackend.class");
        var calling = other.Node.CallAsync("echo", "{}", TimeSpan.FromSeconds(1));
        var arguments = await other.ArgumentsAsync();
        Assert.Equal(["-jar", "app.jar"], arguments[..2]);
        Assert.EndsWith("node.sock", Assert.Single(arguments[2..]), StringComparison.Ordinal);
        Assert.Equal(InvocationStatus.TimedOut, (await calling).Status);
    }

    [Fact]
    public async Task A_call_returns_the_response_with_the_agent_timestamps_added()
    {
        await using var original = await OriginalNode.StartAsync();
        var before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var calling = original.Node.CallAsync("echo", """{"word": "ü"}""");
        using var app = await original.IntroduceAsync();
        await app.SendAsync(OriginalClient.Bytes(4, 0, new UpdateCheckpoint()));
        var (task, call) = await app.CalledAsync();
        Assert.Equal("echo", call.Func);
        Assert.Equal("""{"word": "ü"}""", call.ArgStr);
        Assert.Equal((uint)task, call.SrcTaskId.TaskId);
        await app.RespondAsync(task, """{"said":"ü","fn_end_time":1.50,"req_arrive_time":1}""");
        using var response = JsonDocument.Parse((await calling).Body);
        Assert.Equal("ü", response.RootElement.GetProperty("said").GetString());
        Assert.Equal("1.50", response.RootElement.GetProperty("fn_end_time").GetRawText());
        var after = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        Assert.InRange(
            response.RootElement.GetProperty("req_arrive_time").GetInt64(),
            before,
            after
        );
        Assert.InRange(response.RootElement.GetProperty("bf_exec_time").GetInt64(), before, after);
    }

    [Fact]
    public async Task Frames_match_the_original_protocol_byte_for_byte()
    {
        await using var original = await OriginalNode.StartAsync("f: {rpc: , kvs: {k: [get]}}");
        var calling = original.Node.CallAsync("f");
        using var app = await original.IntroduceAsync();
        var (kind, task, body) = await app.ReadAsync();
        Assert.Equal((2, 1), (kind, task));
        Assert.Equal([0x0A, 2, 0x10, 1, 0x12, 1, (byte)'f', 0x1A, 2, (byte)'{', (byte)'}'], body);

        // KvRequest{get{src_task_id{task_id 1}, range{start "k"}, idxs [0]}} as task 9.
        byte[] get = [0x12, 12, 0x0A, 2, 0x10, 1, 0x1A, 3, 0x0A, 1, (byte)'k', 0x22, 1, 0];
        await app.SendAsync([0, 0, 0, (byte)get.Length, 5, 0, 0, 0, 9, .. get]);
        (kind, task, body) = await app.ReadAsync();
        Assert.Equal((6, 9), (kind, task));
        Assert.Equal([0x0A, 0], body);

        // FuncCallResp{ret_str "{}"} to task 1.
        await app.SendAsync([0, 0, 0, 4, 3, 0, 0, 0, 1, 0x0A, 2, (byte)'{', (byte)'}']);
        Assert.True((await calling).IsCompleted);
    }

    [Fact]
    public async Task A_function_declared_with_call_direct_is_invoked_normally()
    {
        await using var original = await OriginalNode.StartAsync(
            "echo: {http.post: {call: direct}}"
        );
        var calling = original.Node.CallAsync("echo");
        using var app = await original.IntroduceAsync();
        await app.RespondAsync((await app.CalledAsync()).Task, "{}");
        Assert.True((await calling).IsCompleted);
    }

    [Fact]
    public async Task Out_of_order_responses_are_matched_to_their_calls()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = Enumerable
            .Range(0, 20)
            .Select(i => original.Node.TextAsync("echo", $$"""{"i":{{i}}}"""))
            .ToList();
        using var app = await original.IntroduceAsync();
        var calls = new List<(int Task, FuncCallReq Call)>();
        while (calls.Count < calling.Count)
        {
            calls.Add(await app.CalledAsync());
        }

        foreach (var (task, call) in Enumerable.Reverse(calls))
        {
            await app.RespondAsync(task, call.ArgStr);
        }

        var responses = await Task.WhenAll(calling);
        Assert.All(
            responses.Index(),
            response =>
                Assert.StartsWith(
                    $$"""{"i":{{response.Index}},""",
                    response.Item,
                    StringComparison.Ordinal
                )
        );
    }

    [Fact]
    public async Task A_payload_that_is_not_JSON_returns_BadPayload()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo", "plain text");
        using var app = await original.IntroduceAsync();
        Assert.Equal(InvocationStatus.BadPayload, (await calling).Status);
    }

    [FullRunFact]
    public async Task A_call_without_a_response_times_out_and_the_next_call_succeeds()
    {
        await using var original = await OriginalNode.StartAsync();
        var lost = original.Node.CallAsync("echo", "{}", TimeSpan.FromSeconds(1));
        using var app = await original.IntroduceAsync();
        Assert.Equal(InvocationStatus.TimedOut, (await lost).Status);
        var calling = original.Node.CallAsync("echo", """{"second":true}""");
        var (task, call) = await app.CalledAsync();
        while (!call.ArgStr.Contains("second", StringComparison.Ordinal))
        {
            (task, call) = await app.CalledAsync();
        }

        await app.RespondAsync(task, "{}");
        Assert.True((await calling).IsCompleted);
    }

    [FullRunFact]
    [ExpectsLog(LogId.EventFailed)]
    public async Task An_event_without_a_response_is_retried_after_the_timeout()
    {
        await using var original = await OriginalNode.StartAsync(
            """seen: {condition: {kv_set: 0}, kvs: {"item_{}": [get]}, limits: {timeout: 1s}}"""
        );
        var store = original.Node.Services.GetRequiredKeyedService<IKvStore>("tested");
        await store.SetTextAsync("item_a", "1");
        using var app = await original.IntroduceAsync();

        var (first, _) = await app.CalledAsync();
        var (second, _) = await app.CalledAsync();
        await app.RespondAsync(second, "{}");

        Assert.NotEqual(first, second);
    }
}
