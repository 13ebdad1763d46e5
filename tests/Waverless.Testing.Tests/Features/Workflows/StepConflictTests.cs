using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;

namespace Waverless.Testing.Workflows;

public sealed class StepConflictTests
{
    [Fact]
    public async Task A_conflict_repeats_only_its_own_step()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            await Task.WhenAll(
                flow.Step("a", () => AppendAsync(flow.Services, "own_a", "slow_a")),
                flow.Step(
                    "b",
                    async () =>
                    {
                        await Task.Delay(ScriptedFlow.Second * 2, s.Flow.Host.Time);
                        await AppendAsync(flow.Services, "own_b", "slow_b");
                    }
                )
            );
            await s.RunAsync(flow, "wait end");
        });
        var store = s.Flow.Host.Store("app");

        await store.SetTextAsync("own_a", "host");

        Assert.Equal("Succeeded slow_a slow_b slow_a end", await s.EndAsync());
        Assert.Equal(
            ("host+", "+"),
            (await store.GetTextAsync("own_a"), await store.GetTextAsync("own_b"))
        );

        async Task AppendAsync(IServiceProvider services, string key, string work)
        {
            var joined = services.GetRequiredService<IKvStore>();
            await joined.SetTextAsync(key, await joined.GetTextAsync(key) + "+");
            await s.WorkAsync(work);
        }
    }
}
