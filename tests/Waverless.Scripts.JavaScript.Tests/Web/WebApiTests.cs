using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Invocations;

namespace Waverless.Scripts.JavaScript.Web;

[Collection(nameof(JavaScriptNode))]
public sealed class WebApiTests(WebApp web) : IClassFixture<WebApp>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("urls")]
    [InlineData("search_params")]
    [InlineData("encoding")]
    [InlineData("clones")]
    [InlineData("dates")]
    [InlineData("signatures")]
    [InlineData("randomness")]
    [InlineData("messages")]
    [InlineData("signals")]
    [InlineData("requests")]
    [InlineData("refusals")]
    [InlineData("unawaited")]
    [InlineData("exact_values")]
    public async Task The_assertions_of_a_script_hold_in_the_sandbox(string function)
    {
        var result = await web.App.InvokeAsync(function, web.ServerAsJson);

        Assert.True(result.IsCompleted, result.Error);
    }

    [FullRunFact]
    public async Task Node_passes_the_same_assertions_and_agrees_on_generated_inputs()
    {
        const int Count = 2_000;
        var actual = await web.App.CallAsync("generated", $"{Count}");

        var expected = await RunNodeAsync(
            $$"""
            import * as standard from "./standard.mjs";
            import { generated } from "./generated.mjs";
            for (const test of Object.values(standard)) await test({{web.ServerAsJson}});
            process.stdout.write(JSON.stringify(generated({{Count}})), () => process.exit());
            """
        );

        Assert.Equal(
            JsonSerializer.Deserialize<string[]>(expected),
            JsonSerializer.Deserialize<string[]>(actual)
        );
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_fetch_without_permission_fails_the_call_and_names_the_manifest_key()
    {
        var result = await web.App.InvokeAsync("unlisted", web.ServerAsJson);

        Assert.Equal(InvocationStatus.PermissionDenied, result.Status);
        Assert.Contains("http_out", result.Error);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_hash_of_too_many_bytes_is_refused()
    {
        var result = await web.App.InvokeAsync("hash_limit", $"{WebFunctions.HashedBytesMax + 1}");

        Assert.Contains("TypeError: crypto.subtle hashes at most 64 MiB", result.Error);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task An_exception_in_a_listener_fails_the_call()
    {
        var code = "const c = new AbortController(); c.signal.onabort = () => lost(); c.abort();";

        var result = await web.App.InvokeAsync("run", JsonSerializer.Serialize(code));

        Assert.Contains("lost is not defined", result.Error);
    }

    [Fact]
    public async Task Each_call_gets_another_random_UUID()
    {
        var first = JsonSerializer.Deserialize<Guid>(await web.App.CallAsync("uuid"));
        var second = JsonSerializer.Deserialize<Guid>(await web.App.CallAsync("uuid"));

        Assert.NotEqual(first, second);
        Assert.Equal(4, first.Version);
        Assert.InRange(first.Variant, 8, 11);
    }

    [Theory]
    [InlineData("log('%s: %d %i%% %j %s', 'a', '1.5', 2.9, [1])", "a: 1.5 2% [1] %s")]
    [InlineData("log('a', -0, 1n, undefined, Symbol('s'))", "a -0 1n undefined Symbol(s)")]
    [InlineData("log({ 'a-b': ['c', , null] })", "{ 'a-b': [ 'c', <empty>, null ] }")]
    [InlineData("log(new Map([[1, new Set([/a/])]]))", "Map(1) { 1 => Set(1) { /a/ } }")]
    [InlineData("log(new (class Cart { self = this })())", "Cart { self: [Circular] }")]
    [InlineData("log({ get a() { throw 1; }, b() {} })", "{ a: [Getter], b: [Function: b] }")]
    [InlineData("log(new Date(0), new Date(NaN))", "1970-01-01T00:00:00.000Z Invalid Date")]
    [InlineData("log(new Proxy({}, { ownKeys() { throw 1; } }))", "[Unreadable]")]
    [InlineData("log(new Uint8Array(1000))", "0, ... 900 more items ]")]
    [InlineData("log([[[[[[[[1]]]]]]]])", "[ [Array] ]")]
    [InlineData("log([1, 2, 3, 4, 5, 6].reduce((a) => Array(99).fill(a), 7))", "[ [ 7, 7")]
    [InlineData(
        "log(new Response('a'))",
        "status: 200, url: '', headers: Headers { 'content-type' =>"
    )]
    [InlineData("log(new Error('a', { cause: new RangeError('b') }))", "{ cause: RangeError: b")]
    [InlineData("log(new Error('a'))", "at run (sandbox.mjs:")]
    [InlineData("table([{ sku: 'tea', count: 2 }])", "0       | 'tea' | 2")]
    [InlineData("group(); console.count(); console.count()", "  default: 2")]
    public async Task The_console_describes_values(string call, string expected) =>
        Assert.Contains(expected, (await LogAsync($"console.{call}"))[^1].Text);

    [Fact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task The_methods_of_the_console_log_at_their_levels()
    {
        var entries = await LogAsync(
            "const { info, warn, error, assert } = console; info(1); warn(2); error(3); assert(1); assert(0)"
        );

        Assert.Equal(
            [LogLevel.Information, LogLevel.Warning, LogLevel.Error, LogLevel.Error],
            entries.Select(entry => entry.Level)
        );
    }

    private async Task<(LogLevel Level, string Text)[]> LogAsync(string code)
    {
        using var log = new OutputLog();
        web.App.Host.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        await web.App.CallAsync("run", JsonSerializer.Serialize(code));
        return [.. log.Entries];
    }

    private static async Task<string> RunNodeAsync(string module)
    {
        using var node = new Process();
        node.StartInfo = new("node", ["--input-type=module", "--eval", module])
        {
            WorkingDirectory = WebApp.Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        try
        {
            node.Start();
        }
        catch (Win32Exception)
        {
            Assert.Skip("There is no 'node' in PATH.");
        }

        var texts = await Task.WhenAll(
            node.StandardOutput.ReadToEndAsync(Ct),
            node.StandardError.ReadToEndAsync(Ct)
        );
        await node.WaitForExitAsync(Ct);
        Assert.True(node.ExitCode == 0, texts[1]);
        return texts[0];
    }

    private sealed class OutputLog : TextLog
    {
        public ConcurrentQueue<(LogLevel, string)> Entries { get; } = new();

        protected override void Hear(LogLevel level, int id, string text, Exception? exception)
        {
            if (id == LogId.FunctionOutput)
            {
                Entries.Enqueue((level, text));
            }
        }
    }
}
