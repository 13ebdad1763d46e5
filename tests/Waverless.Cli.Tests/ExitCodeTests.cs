using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class ExitCodeTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Theory]
    [InlineData("deployy")]
    [InlineData("kv")]
    [InlineData("kv", "get", "shop")]
    [InlineData("functions", "--limit", "0")]
    [InlineData("top", "--interval", "soon")]
    [InlineData("history", "--since", "yesterday-ish")]
    [InlineData("invoke", "greet")]
    [InlineData("apps", "--url", "ftp://somewhere")]
    public async Task An_invalid_command_line_exits_with_2_and_writes_only_to_stderr(
        params string[] line
    )
    {
        var response = (await node.Tool.RunAsync(line)).Ends(ExitCode.Usage);
        Assert.Empty(response.Out);
        Assert.NotEmpty(response.Error);
    }

    [Fact]
    public async Task An_unreachable_node_causes_exit_code_3()
    {
        var tool = new ToolSession { Node = new Uri($"http://127.0.0.1:{FreePorts.Find()}") };
        var response = (await tool.RunAsync("apps")).Ends(ExitCode.Unreachable);
        Assert.Contains(tool.Node.Authority, response.Error, StringComparison.Ordinal);
        Assert.Contains("--url", response.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_function_causes_exit_code_5()
    {
        var response = (await node.Tool.RunAsync("invoke", "shop/nothing")).Ends(ExitCode.NotFound);
        Assert.Contains("shop/nothing", response.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_misspelled_command_prints_one_error_with_a_suggestion()
    {
        var response = (await node.Tool.RunAsync("nods")).Ends(ExitCode.Usage);
        Assert.StartsWith(
            "error: 'nods' was not matched",
            response.Error,
            StringComparison.Ordinal
        );
        Assert.Contains("nodes", response.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Unrecognized", response.Error, StringComparison.Ordinal);

        using var problem = JsonDocument.Parse((await node.Tool.RunAsync("nods", "--json")).Error);
        Assert.Equal("usage", problem.RootElement.GetProperty("code").GetString());
    }

    [Theory]
    [InlineData("--limt", "history", "--limt", "5")]
    [InlineData("--duration", "bench", "shop/greet", "--duration", "5s")]
    [InlineData("--tll=5m", "kv", "set", "shop", "note_x", "--tll=5m")]
    public async Task An_unknown_option_is_named_in_the_error(string option, params string[] line)
    {
        var response = (await node.Tool.RunAsync(line)).Ends(ExitCode.Usage);
        Assert.Contains($"'{option}'", response.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("-h\n", response.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Arguments_after_a_double_dash_are_values()
    {
        string[] key = ["shop", "--", "--note"];
        (await node.Tool.RunAsync(["kv", "set", .. key, "--tll=5m"])).Ends(ExitCode.Ok);
        Assert.Equal("--tll=5m", (await node.Tool.RunAsync(["kv", "get", .. key])).Out);
        (await node.Tool.RunAsync("kv", "set", "shop", "note_number", "-5")).Ends(ExitCode.Ok);
    }

    [Theory]
    [InlineData("schl\u00fcssel")]
    [InlineData("from-a-file\r")]
    public async Task An_api_key_with_invalid_header_characters_is_a_usage_error(string key)
    {
        var response = await (node.Tool with { Key = key }).RunAsync("session");
        Assert.Contains("API key", response.Ends(ExitCode.Usage).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rejected_request_causes_exit_code_4()
    {
        var response = await node.Tool.RunAsync("backup", "twice");
        response.Ends(ExitCode.Ok);
        (await node.Tool.RunAsync("backup", "twice")).Ends(ExitCode.Refused);
    }

    [Fact]
    public async Task With_json_a_failure_is_an_object_on_the_error_output()
    {
        var response = (await node.Tool.RunAsync("--json", "apps", "nothing")).Ends(
            ExitCode.NotFound
        );
        Assert.Empty(response.Out);
        using var problem = JsonDocument.Parse(response.Error);
        Assert.Equal((int)ExitCode.NotFound, problem.RootElement.GetProperty("exit").GetInt32());
        Assert.Equal("not_found", problem.RootElement.GetProperty("code").GetString());
    }

    [Fact]
    public async Task A_server_that_is_not_a_Waverless_node_is_reported()
    {
        using var listener = new HttpListener();
        var url = $"http://127.0.0.1:{FreePorts.Find()}/";
        listener.Prefixes.Add(url);
        listener.Start();
        var serving = Task.Run(async () =>
        {
            var context = await listener.GetContextAsync();
            context.Response.StatusCode = 404;
            context.Response.Close();
        });

        var response = await new ToolSession { Node = new Uri(url) }.RunAsync("nodes");
        await serving;
        response.Ends(ExitCode.Failed);
        Assert.Contains("expected a Waverless node", response.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "ended the stream")]
    [InlineData("event: error\ndata: {\"text\":\"Node 3 is away.\"}\n\n", "Node 3 is away.")]
    public async Task A_watch_fails_when_the_node_ends_the_stream(string end, string reason)
    {
        using var listener = new HttpListener();
        var url = $"http://127.0.0.1:{FreePorts.Find()}/";
        listener.Prefixes.Add(url);
        listener.Start();
        var serving = Task.Run(async () =>
        {
            var context = await listener.GetContextAsync();
            context.Response.ContentType = "text/event-stream";
            var events = "data: {\"op\":\"set\",\"key\":\"a\"}\n\n" + end;
            context.Response.Close(Encoding.UTF8.GetBytes(events), false);
        });
        var tool = new ToolSession { Node = new Uri(url) };
        var response = await tool.RunAsync("kv", "watch", "shop");
        await serving;
        Assert.Single(response.Ends(ExitCode.Failed).Lines);
        Assert.Contains(reason, response.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv", "get", "shop", "note")]
    [InlineData("kv", "get", "shop", "note", "--json")]
    public async Task A_connection_lost_during_the_response_causes_exit_code_3(params string[] line)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = Task.Run(async () =>
        {
            using var client = await listener.AcceptTcpClientAsync();
            var stream = client.GetStream();
            await stream.ReadExactlyAsync(new byte[4]);
            await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf"u8.ToArray());
        });
        var tool = new ToolSession { Node = new Uri($"http://{listener.LocalEndpoint}") };
        var response = (await tool.RunAsync(line)).Ends(ExitCode.Unreachable);
        await serving;
        Assert.DoesNotContain("bug in the tool", response.Error, StringComparison.Ordinal);
    }
}
