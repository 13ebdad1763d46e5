using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.Usage;

public sealed class AppBoundTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task Writes_above_the_memory_share_end_only_the_calls_of_their_app()
    {
        await using var host = await StartAsync();
        var script = Script.JavaScript(
            """
            export async function run(_, { store }) {
              for (let n = 0; n < 15; n++) await store.setBytes("k", new Uint8Array(1e6)).catch(() => {});
            }
            """
        );
        await host.DeployAsync("full", script);
        await host.DeployAsync("other", script);
        var budget = host.Services.GetRequiredService<Node>().Execution.Hosts.Memory;
        var held = (budget.BytesMax * 7 / 16) - (30 << 20);
        Assert.True(budget.TryHold("full", held));

        Assert.Equal(InvocationStatus.Overloaded, (await host.InvokeAsync("full/run")).Status);
        await host.CallAsync("other/run");

        Assert.Equal(held, budget.Bytes);
        Assert.Null(await host.Store("full").GetAsync("k", Ct));
    }

    [FullRunFact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task The_backlog_counts_shrinking_and_uncommitted_payloads()
    {
        await using var host = await StartAsync();
        var script = Script.JavaScript(
            """
            export async function run(sizes, context) {
              for (const size of sizes) await context.send("run", new Uint8Array(size), { delay: 1e8 });
            }
            """
        );
        await host.DeployAsync("a", script.Configure(all => all.Sends("run")));

        Assert.Equal(
            InvocationStatus.QuotaExceeded,
            (await host.InvokeAsync("a/run", "[250000, 250000, 250000, 250000, 250000]")).Status
        );
        await host.CallAsync("a/run", "[250000, 250000, 250000, 250000]");
        await host.CallAsync("a/run", "[48576]");
        Assert.Equal(
            InvocationStatus.QuotaExceeded,
            (await host.InvokeAsync("a/run", "[1]")).Status
        );
    }

    [DeepRunTheory]
    [InlineData("c.send('b/pong', 1, { delay: 1 })", "c.send('a/ping', 1)")]
    [InlineData("c.store.set('two', 1)", "c.store.set('one', 1)")]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_loop_through_other_apps_or_debounced_triggers_ends(string ping, string pong)
    {
        await using var host = await StartAsync();
        var source =
            $"export const ping = (_, c) => {ping}, pong = (_, c) => {pong}, one = ping, two = pong;";
        const string Manifest = """
            fns:
              ping: {rpc: , messages: , sends: [b/pong], kvs: {two: [set]}, retry: {attempts: 1}}
              pong: {messages: , sends: [a/ping], retry: {attempts: 1}}
              one: {kvs: {one: [trigger_by_write], two: [set]}, debounce: {quiet: 1ms, longest: 1ms},
                retry: {attempts: 1}}
              two: {kvs: {two: [trigger_by_write], one: [set]}, retry: {attempts: 1}}
            """;
        await host.DeployAsync("a", Manifest, ("app.js", source));
        await host.DeployAsync("b", Manifest, ("app.js", source));

        await host.CallAsync("a/ping");

        await Eventually.HoldsAsync(() =>
            host.Lines.Any(line => line.Contains("a chain of 100 events", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Only_processor_time_makes_a_preparation_too_slow()
    {
        var second = TimeSpan.FromSeconds(1);
        var preparation = new ScriptPreparation
        {
            App = "a",
            Files = new Dictionary<string, ReadOnlyMemory<byte>>(),
            Hash = "",
            MemoryBytesMax = 0,
            Timeout = 2 * second,
        };
        var settings = SandboxSettings.Of(preparation, Ct);
        preparation.AddProcessorTime(second);

        Assert.Null(settings.Processor!.Check(second));
        Assert.Equal(InvocationStatus.TimedOut, settings.Processor.Check(2 * second)!.Status);
        Assert.Equal(
            InvocationStatus.Overloaded,
            settings.Interruption(TimeProvider.System).Status
        );
    }

    [FullRunFact]
    public async Task A_deployment_that_finds_no_memory_is_overloaded_and_can_be_repeated()
    {
        await using var host = await StartAsync();
        var script = Script.JavaScript(
            "const all = new Uint8Array(4e7); export const run = () => all.length;"
        );
        var budget = host.Services.GetRequiredService<Node>().Execution.Hosts.Memory;
        var held = (budget.BytesMax * 7 / 16) - (30 << 20);
        Assert.True(budget.TryHold("full", held));

        var rejected = await Assert.ThrowsAsync<AppRejectedException>(() =>
            host.DeployAsync("full", script)
        );

        Assert.Equal(AppRejectionCode.Overloaded, rejected.Code);
        budget.TryHold("full", -held);
        await host.DeployAsync("full", script);
    }

    private static Task<ScriptTestHost> StartAsync()
    {
        JavaScriptEngine.Require();
        return ScriptTestHost.StartAsync(scripts =>
            scripts.AddJavaScript().Configure(options => options.BacklogBytesMax = 1 << 20)
        );
    }
}
