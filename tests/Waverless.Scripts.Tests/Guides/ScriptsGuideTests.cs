using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;

namespace Waverless.Scripts.Guides;

/// <summary>The examples of docs/guides/scripts.md.</summary>
public sealed class ScriptsGuideTests
{
    [Fact]
    public async Task A_rule_uses_a_grant_and_is_counted()
    {
        await using var host = await StartAsync(Limit);
        var (apps, functions) = (host.Apps, host.Functions);
        var usage = host.Services.GetRequiredService<IScriptUsage>();
        var lastBilled = await usage.GetAsync("acme");

        var rule = Script.JavaScript(
            """
            export async function discount(order, { prices, store }) {
              await store.set("last", order);
              return order.count >= 10 ? await prices(order.sku) : 0;
            }
            """
        );
        await apps.DeployAsync("acme", rule);
        var discount = await functions.CallAsync<decimal>("acme/discount", new Order("tea", 12));

        var published = rule.Configure(all => all.Timeout(TimeSpan.FromSeconds(1)))
            .Configure("discount", f => f.Http(HttpVerb.Post).HttpOut("api.example.org"));
        await apps.DeployAsync("acme", published);

        var total = await usage.GetAsync("acme");
        var thisMonth = total - lastBilled;

        Assert.Equal((4.5m, 1), (discount, thisMonth.Calls));
    }

    [DeepRunFact]
    public async Task The_rule_in_CSharp_gives_the_same_result()
    {
        await using var host = await StartAsync(scripts => scripts.AddCSharp());

        var rule = Script.CSharp(
            """
            public record Order(string Sku, int Count);

            public static class Rules
            {
                public static async Task<decimal> DiscountAsync(Order order, ScriptContext context) =>
                    order.Count >= 10 ? await context.Grants.PricesAsync(order.Sku) : 0;
            }
            """
        );
        await host.DeployAsync("acme", rule);

        Assert.Equal(
            4.5m,
            await host.Functions.CallAsync<decimal>("acme/discount", new Order("tea", 12))
        );
    }

    [Fact]
    public async Task The_manifest_applies_to_every_export()
    {
        await using var host = await StartAsync(_ => { });
        var guide = await File.ReadAllTextAsync(
            Path.Combine(AppContext.BaseDirectory, "scripts.md")
        );
        var manifest = guide.Split("```yaml script")[1].Split("```")[0];
        var script = Script.JavaScript(
            "export function cleanUp() {} export function discount() {}"
        );

        await host.DeployAsync("acme", script.WithManifest(manifest));

        var stored = await host.Services.GetRequiredService<IScripts>().FindAsync("acme");
        Assert.Equal(["clean_up", "discount"], stored!.Functions.Order());
    }

    private static Task<ScriptTestHost> StartAsync(Action<ScriptsBuilder> more)
    {
        JavaScriptEngine.Require();
        return ScriptTestHost.StartAsync(more, Add);
    }

    private static void Add(IWaverlessBuilder waverless)
    {
        waverless.Services.AddSingleton(new PriceList(new() { ["tea"] = 4.5m }));

        waverless.AddScripts(scripts =>
            scripts.AddJavaScript().Grant("prices", (string sku, PriceList list) => list.Of(sku))
        );
    }

    private static void Limit(ScriptsBuilder scripts)
    {
        scripts.AddQuota((app, used) => used.ProcessorTime < TimeSpan.FromHours(1));
    }

    private sealed record Order(string Sku, int Count);

    private sealed class PriceList(Dictionary<string, decimal> prices)
    {
        public decimal Of(string sku) => prices[sku];
    }
}
