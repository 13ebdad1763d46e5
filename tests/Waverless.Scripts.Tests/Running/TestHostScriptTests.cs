using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Testing;

namespace Waverless.Scripts.Running;

public sealed class TestHostScriptTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Dates_delays_and_timers_of_a_script_follow_the_test_clock()
    {
        JavaScriptEngine.Require();
        await using var host = await WaverlessTestHost.StartAsync(
            node =>
                node.AddScripts(scripts =>
                    scripts
                        .AddJavaScript()
                        .Configure(options => options.CacheFolder = ScriptTestHost.CacheFolder)
                ),
            Ct
        );
        var script = Script.JavaScript(
            """
            export async function later(ms) {
              await new Promise((resolve) => setTimeout(resolve, ms));
              return Date.now();
            }
            export async function tick(input, { store }) {
              await store.set("ticks", ((await store.get("ticks")) ?? 0) + (input === undefined ? 1 : 0));
            }
            """
        );
        await host.Apps.DeployAsync("a", script.Configure("tick", tick => tick.Timer("10m")), Ct);
        var start = host.Time.GetUtcNow().ToUnixTimeMilliseconds();

        Assert.Equal(start, await host.Invoke<long>("a/later", 0, Ct));
        var later = host.Invoke<long>("a/later", 2_000, Ct);
        await host.AdvanceAsync(TimeSpan.FromMinutes(15), Ct);
        await host.AdvanceAsync(TimeSpan.FromMinutes(15), Ct);

        Assert.Equal(start + 2_000, await later);
        Assert.Equal("3", await host.Store("a").GetTextAsync("ticks", Ct));
        Assert.Equal(
            5,
            (await host.Services.GetRequiredService<IScriptUsage>().GetAsync("a", Ct)).Calls
        );
    }
}
