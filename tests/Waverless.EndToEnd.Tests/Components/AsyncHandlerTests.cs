using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.EndToEnd.Hosts;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.EndToEnd.Components;

/// <summary>Tests the export <c>wasi:http/handler</c>. The guest writes error codes as numbers.</summary>
[Collection(nameof(AsyncComponentNode))]
public sealed class AsyncHandlerTests(AsyncComponentNode fixture)
{
    private const int BlockBytes = 64 << 10;

    private LiveNode Node => fixture.Node;

    [Fact]
    public async Task A_Rust_component_greets()
    {
        await Node.DeployAsync("small", Zip.Guest("http_async_component"));

        using var response = await Node.Client.GetAsync("/small/web");

        Assert.Equal("hello", await response.Content.ReadAsStringAsync());
        Assert.Equal("text/plain", response.Content.Headers.ContentType?.MediaType);
        Assert.Contains(
            "Content-Length",
            response.Content.Headers.NonValidated.Select(header => header.Key)
        );
    }

    [Theory]
    [InlineData("echo", "tea")]
    [InlineData("pass", "tea")]
    [InlineData("length?3", "abc")]
    [InlineData("wrap", "03 ")]
    [InlineData("discard", "07 ")]
    [InlineData("large-field", "03 ")]
    [InlineData("header?content-length", "3")]
    [InlineData("header?spin-path-info", "/header")]
    [InlineData("header?host", "")]
    public async Task A_component_that_follows_the_rules_gets_the_documented_results(
        string path,
        string expected
    ) => Assert.Equal(expected, await Node.TextAsync($"async/web/{path}", "tea"));

    [Theory]
    [InlineData("web/error?sold-out", "sold-out")]
    [InlineData("web/unfinished", "did not finish the body")]
    [InlineData("web/exit-first", "ended without a response")]
    [InlineData("web/exit-early", "did not finish the body")]
    [InlineData("web/broken?1", "reported the error 'internal-error'")]
    [InlineData("web/length?2", "3 bytes, but its Content-Length is 2")]
    [InlineData("web/length?4", "3 bytes, but its Content-Length is 4")]
    [InlineData("web/length?many", "one number for Content-Length")]
    [InlineData("brief/sleep", "deadline")]
    public async Task A_component_that_breaks_a_rule_or_limit_fails_with_the_reason(
        string path,
        string reason
    )
    {
        using var response = await Node.CallAsync($"async/{path}");

        var problem = await response.Content.ReadAsStringAsync();
        Assert.False(response.IsSuccessStatusCode, problem);
        Assert.True(problem.Contains(reason, StringComparison.Ordinal), problem);
    }

    // HttpClient uploads the whole body before it reads, so the node must receive ahead.
    [Theory]
    [InlineData("echo")]
    [InlineData("pass")]
    public async Task A_large_body_is_streamed_back(string path)
    {
        var text = string.Join(' ', Enumerable.Range(0, 1_500_000));

        Assert.True(text == await Node.TextAsync($"async/web/{path}", text));
    }

    [Theory]
    [InlineData("status?404", 404, "written")]
    [InlineData("status?500", 500, null)]
    [InlineData("exit-late?201", 201, "written")]
    [InlineData("exit-late?500", 500, null)]
    [InlineData("afterwards?end", 200, "written")]
    [InlineData("afterwards?trap", 500, null)]
    [InlineData("broken?8", 500, null)]
    [InlineData("blocks?80", 200, "written")]
    public async Task Writes_are_committed_unless_the_component_fails_or_responds_with_500(
        string path,
        int status,
        string? stored
    )
    {
        using var response = await Node.CallAsync($"async/web/{path}");

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Equal(stored, await StoredAsync(path));
    }

    [Fact]
    public async Task A_failure_in_the_middle_of_a_streamed_body_closes_the_connection()
    {
        await Assert.ThrowsAsync<HttpRequestException>(() => Node.CallAsync("async/web/broken?80"));

        Assert.Null(await StoredAsync("broken?80"));
    }

    [Fact]
    public async Task Discarded_trailers_reach_the_log()
    {
        await Node.TextAsync("async/web/trailers");

        Assert.Contains(
            Node.Log.Of(LogLevel.Warning),
            line =>
                line.Contains("trailers of the response were discarded", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_call_from_host_code_is_a_post_and_an_error_status_fails_it()
    {
        var accepted = await InvokeAsync("200");
        var refused = await InvokeAsync("422");

        Assert.Equal("page", Encoding.UTF8.GetString(accepted.Body.Span));
        Assert.Equal(InvocationStatus.Failed, refused.Status);
        Assert.Contains("POST / with 422: page", refused.Error, StringComparison.Ordinal);

        async Task<InvocationResult> InvokeAsync(string status) =>
            await Node
                .Services.GetRequiredService<IFunctionInvoker>()
                .InvokeAsync(new InvocationRequest("async/web", Payload.FromText(status)));
    }

    [Theory]
    [InlineData("event?first")]
    [InlineData("event?calling")]
    [InlineData("blocks?99999")]
    public async Task A_client_that_disconnects_ends_the_invocation_without_its_writes(string path)
    {
        var name = $"left{path.Length}";
        var manifest = """
            fns:
              web: {http.any: {}, kvs: {"web{*}": [set]}, limits: {timeout: 5m, concurrency: 1}}
              called: {rpc: , limits: {timeout: 5m, concurrency: 1}}
            """;
        await Node.DeployAsync(name, Zip.App(manifest, TestApps.Wasm("http_async_checks")));

        using (var client = await SendAsync($"GET /{name}/web/{path}", ""))
        {
            await ReadUntilAsync(client, "200 OK");
        }

        await Node.UntilAsync(200, $"{name}/web/echo");
        var store = Node.Services.GetRequiredKeyedService<IKvStore>(name);
        Assert.Null(await store.GetTextAsync($"web/{path}"));
    }

    [Fact]
    public async Task Slow_readers_hold_no_thread_and_later_get_their_whole_bodies()
    {
        using var first = await OpenAsync("blocks?600");
        using var second = await OpenAsync("blocks?601");

        Assert.Equal("tea", await Node.TextAsync("async/web/echo", "tea"));
        Assert.Null(await StoredAsync("blocks?600"));
        Assert.Equal(601 * BlockBytes, (await second.Content.ReadAsByteArrayAsync()).Length);
        Assert.Equal(600 * BlockBytes, (await first.Content.ReadAsByteArrayAsync()).Length);
        Assert.Equal("written", await StoredAsync("blocks?600"));

        Task<HttpResponseMessage> OpenAsync(string path) =>
            Node.Client.GetAsync($"/async/web/{path}", HttpCompletionOption.ResponseHeadersRead);
    }

    [Fact]
    public async Task A_slow_sender_holds_no_thread_and_gets_the_body_so_far()
    {
        using var client = await SendAsync(
            "POST /async/web/echo",
            "Transfer-Encoding: chunked\r\n"
        );
        await client.GetStream().WriteAsync("5\r\nfirst\r\n"u8.ToArray());
        await ReadUntilAsync(client, "first");

        Assert.Equal("tea", await Node.TextAsync("async/web/echo", "tea"));

        await client.GetStream().WriteAsync("4\r\nlast\r\n0\r\n\r\n"u8.ToArray());
        await ReadUntilAsync(client, "last\r\n0\r\n\r\n");
    }

    private static async Task ReadUntilAsync(TcpClient client, string expected)
    {
        var text = "";
        var buffer = new byte[1 << 10];
        while (!text.Contains(expected, StringComparison.Ordinal))
        {
            var count = await client.GetStream().ReadAsync(buffer);
            Assert.True(count > 0, text);
            text += Encoding.Latin1.GetString(buffer, 0, count);
        }
    }

    private async Task<TcpClient> SendAsync(string target, string headers)
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, Node.Address.Port);
        var head = $"{target} HTTP/1.1\r\nHost: {Node.Address.Authority}\r\n{headers}\r\n";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head));
        return client;
    }

    private async Task<string?> StoredAsync(string path) =>
        await Node.Services.GetRequiredKeyedService<IKvStore>("async").GetTextAsync($"web/{path}");
}
