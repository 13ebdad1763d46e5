using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Testing.Guides;

/// <summary>The code of the section "Pause, inspect and change" in docs/guides/flow-control.md.</summary>
public sealed class PauseGuide
{
    [Fact]
    public async Task A_tenant_is_paused_and_a_limit_is_changed()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddLimit("mail-api", limit => limit.Concurrency(10).PerKey(concurrency: 2))
                .AddFunction(
                    "shop/send",
                    (string text) => text,
                    f => f.OnMessage().Limit("mail-api")
                )
        );
        var flow = host.Flow;

        var acme = FlowTarget.ForApp("shop").WithKey("acme");
        await flow.PauseAsync(acme);
        await flow.SetWeightAsync(FlowTarget.ForKey("globex"), 3);
        await flow.ChangeLimitAsync("mail-api", limit => limit with { Concurrency = 5 });

        await host.Store("shop").EnqueueTextAsync("send", "hi", new() { FairnessKey = "acme" });
        await host.RunUntilIdleAsync();
        Assert.Empty(host.Invocations);
        Assert.Equal(
            new() { Concurrency = 5, ConcurrencyPerKey = 2 },
            (await flow.ListLimitsAsync())[0].Settings
        );

        await flow.ResumeAsync(acme);
        await host.RunUntilIdleAsync();
        Assert.Single(host.Invocations);
    }
}
