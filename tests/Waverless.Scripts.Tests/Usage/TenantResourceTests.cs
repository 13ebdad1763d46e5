using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scripts.Operations;
using Waverless.Scripts.Running;

namespace Waverless.Scripts.Usage;

[ExpectsLog(LogId.FunctionThrew)]
public sealed class TenantResourceTests(OperationsHost host) : IClassFixture<OperationsHost>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Bytes_are_counted_by_kind()
    {
        await host.CallAsync(
            """
            if (input) return 12;
            await store.set("a", 12345);
            await store.get("a");
            await store.list();
            await fetch("https://mock.test/", { method: "POST", body: "1234567" });
            console.log("\u20ac");
            await c.call("run", 1234);
            await c.send("run", 123, { delay: 1e9 });
            """,
            "http_out: [mock.test], messages: , sends: [run]",
            "counted"
        );

        Assert.Equal(
            new()
            {
                Calls = 2,
                InputBytes = 4,
                OutputBytes = 2,
                StoreBytes = 15,
                HttpBytes = 14,
                LogBytes = 3,
                CallBytes = 9,
            },
            await UsageAsync(host.Node, "counted") with
            {
                ProcessorTime = default,
                PreparationTime = default,
            }
        );
    }

    [Fact]
    public async Task Short_log_lines_are_limited_by_their_number()
    {
        await host.CallAsync(
            $"for (let i = -9; i < {OperationLimits.LogLinesMax}; i++) console.log('~');"
        );

        Assert.Equal(
            OperationLimits.LogLinesMax,
            host.Node.Lines.Count(line => line.EndsWith('~'))
        );
        Assert.Single(
            host.Node.Lines,
            line => line.EndsWith("are dropped.", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("", null, InvocationStatus.QuotaExceeded)]
    [InlineData("quota: {bytes: 1GiB}", null, InvocationStatus.Completed)]
    [InlineData("", "1000000000", InvocationStatus.Completed)]
    public async Task A_script_has_a_storage_quota_unless_the_host_sets_another(
        string quota,
        string? setting,
        InvocationStatus status
    )
    {
        JavaScriptEngine.Require();
        await using var node = await ScriptTestHost.StartAsync(
            scripts => scripts.AddJavaScript(),
            settings: new() { ["Waverless:AppBytesMax"] = setting }
        );

        // Partitions divide the quota, which keeps the test small.
        await node.DeployAsync(
            "a",
            Script
                .JavaScript(
                    "export const put = (n, { store }) => store.setBytes(`${n}`, new Uint8Array(n));"
                )
                .WithManifest($"partition: 256\n{quota}")
        );
        const long Half = LoadedScript.StoredBytesDefault / 256 / 2;

        await node.CallAsync("a/put", $"{Half}");

        Assert.Equal(status, (await node.InvokeAsync("a/put", $"{Half + 1}")).Status);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public async Task A_rerun_counts_each_event_of_a_batch_and_its_failure_once()
    {
        JavaScriptEngine.Require();
        var runs = 0;
        await using var node = await ScriptTestHost.StartAsync(scripts =>
            scripts
                .AddJavaScript()
                .Grant(
                    "interfere",
                    async ([FromKeyedServices("a")] IKvStore store) =>
                    {
                        if (Interlocked.Increment(ref runs) == 1)
                        {
                            await store
                                .OutsideTransaction()
                                .CommitAsync(
                                    new KvBatch().Set("sum", "10"u8.ToArray()),
                                    CancellationToken.None
                                );
                        }
                    }
                )
        );
        var script = Script.JavaScript(
            """
            export async function add(n, { store, interfere }) {
              if (n == 1) throw new Error("one");
              const sum = await store.get("sum") ?? 0;
              if (n == 2) await interfere();
              await store.set("sum", sum + n);
            }
            """
        );
        await node.DeployAsync(
            "a",
            script.Configure(all =>
                all.Set(
                    "{batch: {events: 3, within: 1m}, retry: {first: 1d, longest: 1d, jitter: none}}"
                )
            )
        );

        for (var n = 1; n <= 3; n++)
        {
            await node.Store("a").EnqueueTextAsync("a/add", $"{n}", ct: Ct);
        }

        await Eventually.ReadAsync(
            async () => await node.Store("a").GetTextAsync("sum", Ct),
            sum => sum == "15"
        );
        var usage = await UsageAsync(node, "a");
        Assert.Equal((2, 3L, 1L), (runs, usage.Calls, usage.Failures));
    }

    private static Task<ScriptUsage> UsageAsync(ScriptTestHost node, string app) =>
        node.Services.GetRequiredService<IScriptUsage>().GetAsync(app, Ct);
}
