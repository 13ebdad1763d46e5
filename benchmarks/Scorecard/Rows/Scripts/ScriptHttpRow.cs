using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Scorecard.Children;
using Scorecard.Http;

namespace Scorecard.Rows;

/// <summary>Requests per second through a JavaScript rule, with a fresh sandbox for each request.</summary>
internal sealed class ScriptHttpRow : IRow
{
    public const string Server = "script";
    private const int Connections = 64;

    private const string Worker = $$"""
        {{PricingRule.Function}}
        export default { fetch: async (request) => Response.json(quote(await request.json())) };
        """;

    public string Name => "script-http";

    public string? Missing => Workerd.Missing;

    public static void AddServer(IServiceCollection services, TemporaryFolder data)
    {
        Directory.CreateDirectory(data.At("rule"));
        File.WriteAllText(data.At("rule/app.js"), PricingRule.JavaScript(0).Source);
        File.WriteAllText(data.At("rule/app.yaml"), "fns: {quote: {http.post: {call: indirect}}}");
        services.AddWaverless(waverless =>
            waverless
                .AddApps(data.At("rule"))
                .Configure(options => options.DataFolder = data.At("node"))
                .AddScripts(scripts => scripts.AddJavaScript())
        );
    }

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var servers = await ChildServers.StartAsync(Server);
        using var workerd = await Workerd.StartAsync(data.At("workerd"), Worker);
        var load = new HttpLoad(Connections, "/rule/quote", PricingRule.Input, PricingRule.Answer);
        var rates = await load.MeasureAsync([servers.Ports[0], workerd.Port]);
        return
        [
            rates.Compare(
                $"HTTP, JavaScript, {Connections} connections",
                0,
                1,
                Bar.RatioAtLeast(0.5),
                "workerd, which has one thread and a warm isolate"
            ),
        ];
    }
}
