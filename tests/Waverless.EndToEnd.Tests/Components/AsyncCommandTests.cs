using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Hosts;
using Waverless.Kv;

namespace Waverless.EndToEnd.Components;

/// <summary>Runs the checks of the guest <c>wasi_async</c>, each as an app with the check's name.</summary>
[Collection(nameof(AsyncComponentNode))]
public sealed class AsyncCommandTests(AsyncComponentNode fixture)
{
    private const string AllKeys = "kvs: {'{*}': [get, set, delete]}";

    private LiveNode Node => fixture.Node;

    [Theory]
    [InlineData("echo", "some input")]
    [InlineData("drop-input", "so")]
    [InlineData("mix", "abc")]
    [InlineData("exit", "before")]
    [InlineData("late", "before after")]
    [InlineData("wake", "")]
    [InlineData("system", "")]
    [InlineData("sockets", "")]
    [InlineData("read", "abdef")]
    [InlineData("write", "aBcd")]
    [InlineData("refuse", "")]
    [InlineData("list", "ab cd/ e ")]
    [InlineData("variables", "green")]
    public async Task A_command_uses_the_interfaces_and_responds_with_its_output(
        string check,
        string output
    )
    {
        var function = await DeployAsync(check, "config: {color: green}");

        Assert.Equal(output, await Node.TextAsync(function, "some input"));
    }

    [Fact]
    public async Task A_command_passes_a_streamed_input_to_its_output()
    {
        var function = await DeployAsync("pipe", isStreamed: true);
        var input = string.Join(' ', Enumerable.Range(0, 500_000));

        Assert.Equal(input, await Node.TextAsync(function, input));
    }

    [Fact]
    public async Task A_command_holds_no_thread_while_its_client_is_behind()
    {
        var function = await DeployAsync("blocks", isStreamed: true);
        using var first = await OpenAsync();
        using var second = await OpenAsync();

        Assert.Equal(10_000 * 4096, (await second.Content.ReadAsByteArrayAsync()).Length);
        Assert.Equal(10_000 * 4096, (await first.Content.ReadAsByteArrayAsync()).Length);

        async Task<HttpResponseMessage> OpenAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, function);
            return await Node.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        }
    }

    [Fact]
    public async Task Each_invocation_has_its_own_seed()
    {
        var function = await DeployAsync("seed");

        Assert.NotEqual(await Node.TextAsync(function), await Node.TextAsync(function));
    }

    [Fact]
    public async Task A_command_reads_its_own_writes_and_commits_them()
    {
        await Node.TextAsync(await DeployAsync("keys", AllKeys));

        Assert.Equal("1", await StoreOf("keys").GetTextAsync("kept/a"));
        Assert.Null(await StoreOf("keys").GetTextAsync("kept/c"));
    }

    [Fact]
    public async Task A_command_that_returns_an_error_is_rolled_back_and_reports_standard_error()
    {
        var problem = await FailAsync(await DeployAsync("fail", AllKeys));

        Assert.Contains("status 1; expected 0. Standard error: the reason", problem, default);
        Assert.Null(await StoreOf("fail").GetTextAsync("failed/a"));
    }

    [Fact]
    public async Task A_listing_streams_the_keys_of_its_store()
    {
        var function = await DeployAsync("list-keys", AllKeys);
        await FillAsync("list-keys", ["listed/a", "listed/b", "listed/c", "other/d"]);

        Assert.Equal("abc", await Node.TextAsync(function));
    }

    [Fact]
    public async Task Unread_listings_count_toward_the_held_bytes_until_they_are_dropped()
    {
        var keys = Enumerable.Range(0, 700).Select(number => $"{number, 1000}").ToArray();
        var keeping = await DeployAsync("keep-listings", AllKeys);
        var dropping = await DeployAsync("drop-listings", AllKeys);
        await FillAsync("keep-listings", keys);
        await FillAsync("drop-listings", keys);

        Assert.Contains("resources hold more than", await FailAsync(keeping), default);
        Assert.Empty(await Node.TextAsync(dropping));
    }

    [Fact]
    public async Task A_store_denies_the_keys_that_the_manifest_does_not_grant()
    {
        var function = await DeployAsync("deny-keys", "kvs: {'narrow/a': [set]}");

        Assert.Empty(await Node.TextAsync(function));
    }

    [Fact]
    public async Task A_call_of_another_interface_of_Spin_fails_with_its_name()
    {
        var problem = await FailAsync(await DeployAsync("redis"));

        Assert.Contains("spin:redis/redis@3.0.0", problem, default);
    }

    private IKvStore StoreOf(string check) =>
        Node.Services.GetRequiredKeyedService<IKvStore>($"async-{check}");

    private async Task FillAsync(string check, string[] keys) =>
        await StoreOf(check)
            .CommitAsync(keys.Aggregate(new KvBatch(), (batch, key) => batch.Set(key, "1"u8)));

    private async Task<string> FailAsync(string function)
    {
        using var response = await Node.CallAsync(function);
        Assert.False(response.IsSuccessStatusCode);
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Returns the path of the function.</summary>
    private async Task<string> DeployAsync(
        string check,
        string setting = "",
        bool isStreamed = false
    )
    {
        NodeLog.Expect(LogId.FunctionOutput);
        NodeLog.Expect(LogId.DeploymentWarning);
        var manifest = $$"""
            fns:
              run:
                http.post: {call: indirect, stream: {{(isStreamed ? "true" : "false")}}}
                wasi: {args: [{{check}}], temp: 4KiB}
                limits: {memory: 64MiB, timeout: 2m}
                {{setting}}
            """;
        string[] files = ["a", "b", "c", "d/a", "e"];
        await Node.DeployAsync(
            $"async-{check}",
            Zip.Of([
                ("app.yaml", Encoding.UTF8.GetBytes(manifest)),
                ("app.wasm", TestApps.Wasm("wasi_async")),
                .. files.Select(name => ($"files/list/{name}", "abcdef"u8.ToArray())),
            ])
        );
        return $"async-{check}/run";
    }
}
