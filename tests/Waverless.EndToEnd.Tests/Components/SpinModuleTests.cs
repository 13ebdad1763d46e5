using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Hosts;
using Waverless.Kv;

namespace Waverless.EndToEnd.Components;

[Collection(nameof(PooledComponentNode))]
public sealed class SpinModuleTests(PooledComponentNode fixture)
{
    private LiveNode Node => fixture.Node;

    [Fact]
    public async Task A_module_of_the_first_interface_gets_the_request_and_sets_the_response()
    {
        await DeployAsync("spin-http");
        using var request = new HttpRequestMessage(HttpMethod.Put, "/spin-http/web/headers");
        request.Headers.Add("Spin-Path-Info", "/from-client");
        request.Content = new StringContent("tea");
        using var unknown = new HttpRequestMessage(HttpMethod.Trace, "/spin-http/web");

        using var response = await Node.Client.SendAsync(request);
        using var refused = await Node.Client.SendAsync(unknown);

        Assert.Equal((203, 405), ((int)response.StatusCode, (int)refused.StatusCode));
        Assert.Equal(["/headers"], response.Headers.GetValues("spin-path-info"));
        Assert.Equal("tea", await response.Content.ReadAsStringAsync());
        Assert.Equal("/url?a=1", await Node.TextAsync("spin-http/web/url?a=1"));
    }

    [Fact]
    public async Task A_module_of_the_first_interface_uses_keys_config_and_outbound_requests()
    {
        await DeployAsync("spin-use");

        Assert.Equal("green", await Node.TextAsync("spin-use/web/config"));
        Assert.Equal(
            "sent",
            await Node.TextAsync("spin-use/web/send", $"http://{fixture.Server}/")
        );
        Assert.Equal(
            "denied",
            await Node.TextAsync("spin-use/closed/send", $"http://{fixture.Server}/")
        );
        Assert.Equal("kept", await Node.TextAsync("spin-use/web/keys", "kept"));
        using var failed = await Node.CallAsync("spin-use/web/fail", "undone");
        Assert.Equal("undone", await failed.Content.ReadAsStringAsync());
        Assert.Equal(
            "kept",
            await Node.Services.GetRequiredKeyedService<IKvStore>("spin-use").GetTextAsync("a")
        );
    }

    [Fact]
    public async Task A_module_with_embedded_types_runs_like_its_component()
    {
        await DeployAsync("unwrapped", "wasi_unwrapped");

        Assert.Equal("1 ", await Node.TextAsync("unwrapped/web/count?default"));
        Assert.Equal("a a a ", await Node.TextAsync("unwrapped/web/list?default"));
    }

    [Theory]
    [InlineData("wasi_unwrapped", "component-type", "component-none", "jco embed")]
    [InlineData(
        "wasi_unwrapped",
        "@0.2.12\u0013[constructor]",
        "@0.3.12\u0013[constructor]",
        "jco new"
    )]
    [InlineData("spin_module", "handle-http-request", "spin:cron/cron#tick", "other than HTTP")]
    [InlineData("spin_module", "`\u0001\u007f\0", "`\u0001{\0", "imports key-value.close")]
    [InlineData("spin_module", "abi_realloc", "abi_missing", "cabi_realloc")]
    [InlineData("spin_module", "\u0003set", "\u0003get", "its import key-value.get is not")]
    public async Task A_module_that_cannot_run_is_rejected_with_advice(
        string guest,
        string name,
        string replacement,
        string advice
    )
    {
        NodeLog.Expect(LogId.UploadRejected);
        var text = Encoding.Latin1.GetString(TestApps.Wasm(guest));
        var wasm = Encoding.Latin1.GetBytes(
            text.Replace(name, replacement, StringComparison.Ordinal)
        );

        using var response = await Node.UploadAsync(
            "refused",
            Zip.App("fns: {web: {http.any: }}", wasm)
        );

        Assert.False(response.IsSuccessStatusCode);
        Assert.Contains(
            advice,
            await response.Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
    }

    [FullRunFact]
    public async Task A_component_is_denied_its_undeclared_buckets()
    {
        await using var node = await LiveNode.StartAsync();
        const string Manifest = "fns: {web: {http.any: , kvs: {'a{}/{}': [get, set]}}}";
        await node.DeployAsync("wasi", Zip.App(Manifest, TestApps.Wasm("wasi_interfaces")));
        NodeLog.Expect(LogId.FunctionOutput);

        Assert.Equal("1 ", await node.TextAsync("wasi/web/count?a1"));

        using var denied = await node.CallAsync("wasi/web/list?a_1");
        Assert.False(denied.IsSuccessStatusCode);
    }

    [FullRunFact]
    public async Task A_module_with_another_trigger_in_the_hosts_folder_stops_the_start()
    {
        var root = Directory.CreateTempSubdirectory();
        try
        {
            var folder = root.CreateSubdirectory("cron").FullName;
            await File.WriteAllTextAsync(Path.Combine(folder, "app.yaml"), "fns: {main: {rpc: }}");
            await File.WriteAllBytesAsync(
                Path.Combine(folder, "app.wasm"),
                [
                    .. Convert.FromHexString(
                        "0061736D01000000010401600000030201000503010001072903"
                    ),
                    .. "\u0006memory\u0002\0\u0006_start\0\0\u0013spin:cron/cron#tick\0\0"u8,
                    .. Convert.FromHexString("0A040102000B"),
                ]
            );

            var refusal = await Assert.ThrowsAnyAsync<Exception>(() =>
                LiveNode.StartAsync(waverless => waverless.AddApps(root.FullName))
            );

            Assert.Contains("other than HTTP", refusal.Message, StringComparison.Ordinal);
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    private Task DeployAsync(string app, string guest = "spin_module")
    {
        NodeLog.Expect(LogId.FunctionOutput);
        var manifest = $$"""
            fns:
              closed: {http.any: }
              web:
                http.any: {}
                http_out: ["{{fixture.Server}}"]
                config: {color: green}
                kvs: {"{}": [get, set]}
            """;
        return Node.DeployAsync(app, Zip.App(manifest, TestApps.Wasm(guest)));
    }
}
