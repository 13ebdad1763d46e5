using System.Diagnostics;
using System.Text.Json;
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

    private const string Configuration = """
        using Workerd = import "/workerd/workerd.capnp";
        const config :Workerd.Config = (
          services = [(name = "rule", worker = (
            modules = [(name = "rule", esModule = embed "rule.js")], compatibilityDate = "2025-01-01"))],
          sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "rule")]
        );
        """;

    public string Name => "script-http";

    public string? Missing => EchoProcess.Missing("workerd");

    public static void AddServer(IServiceCollection services, TemporaryFolder data)
    {
        Directory.CreateDirectory(data.At("rule"));
        File.WriteAllText(data.At("rule/app.js"), PricingRule.JavaScript(0).Source);
        File.WriteAllText(data.At("rule/app.yaml"), "fns: {quote: {http.post: {call: indirect}}}");
        services.AddWaverless(waverless =>
            waverless
                .UseDefaults("1.3")
                .AddApps(data.At("rule"))
                .Configure(options => options.DataFolder = data.At("node"))
                .AddScripts(scripts => scripts.AddJavaScript())
        );
    }

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await File.WriteAllTextAsync(data.At("rule.js"), Worker);
        await File.WriteAllTextAsync(data.At("config.capnp"), Configuration);
        await using var servers = await ChildServers.StartAsync(Server);
        using var workerd = Process.Start(
            new ProcessStartInfo("workerd", ["serve", data.At("config.capnp"), "--control-fd=1"])
            {
                RedirectStandardOutput = true,
            }
        )!;
        try
        {
            using var listening = JsonDocument.Parse(
                (await workerd.StandardOutput.ReadLineAsync())!
            );
            int[] ports = [servers.Ports[0], listening.RootElement.GetProperty("port").GetInt32()];
            var load = new HttpLoad(
                Connections,
                "/rule/quote",
                PricingRule.Input,
                PricingRule.Answer
            );
            var rates = await load.MeasureAsync(ports);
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
        finally
        {
            workerd.Kill(entireProcessTree: true);
        }
    }
}
