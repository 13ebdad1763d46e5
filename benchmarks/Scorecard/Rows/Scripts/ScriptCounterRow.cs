using System.Globalization;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Scorecard.Children;
using Scorecard.Http;

namespace Scorecard.Rows;

/// <summary>Requests per second to one counter in JavaScript. Each response waits for the disk.</summary>
internal sealed class ScriptCounterRow : IRow
{
    public const string Server = "script-counter";
    private const string Route = "/counter/add";
    private const int Connections = 32;

    private const string Script = """
        export async function add(_, { store }) {
          const count = ((await store.get("count")) ?? 0) + 1;
          await store.set("count", count);
          return count;
        }
        """;

    private const string Worker = """
        import { DurableObject } from "cloudflare:workers";
        export class Counter extends DurableObject {
          add() {
            const count = (this.ctx.storage.kv.get("count") ?? 0) + 1;
            this.ctx.storage.kv.put("count", count);
            return count;
          }
        }
        export default { fetch: async (_, env) => Response.json(await env.COUNTERS.getByName("one").add()) };
        """;

    public string Name => "script-counter-disk";

    public string? Missing => Workerd.Missing;

    public static void AddServer(IServiceCollection services, TemporaryFolder data)
    {
        Directory.CreateDirectory(data.At("counter"));
        File.WriteAllText(data.At("counter/app.js"), Script);
        File.WriteAllText(
            data.At("counter/app.yaml"),
            "fns: {add: {http.post: {call: indirect}, kvs: {count: [get, set]}}}"
        );
        services.AddWaverless(waverless =>
            waverless
                .AddApps(data.At("counter"))
                .Configure(options => options.DataFolder = data.At("node"))
                .AddScripts(scripts => scripts.AddJavaScript())
        );
    }

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var servers = await ChildServers.StartAsync(Server);
        using var workerd = await Workerd.StartAsync(data.At("workerd"), Worker, hasCounters: true);
        int[] ports = [servers.Ports[0], workerd.Port];
        var rates = await new HttpLoad(Connections, Route, Body: "", Answer: "").MeasureAsync(
            ports
        );
        foreach (var (port, requests) in ports.Zip(rates.Requests))
        {
            await CheckCountAsync(port, requests + 1);
        }

        return
        [
            rates.Compare(
                "one durable counter, JavaScript",
                0,
                1,
                Bar.RatioAtLeast(2),
                $"a Durable Object in workerd; {Connections} connections; counts checked"
            ),
        ];
    }

    private static async Task CheckCountAsync(int port, long expected)
    {
        using var client = new HttpClient();
        using var response = await client.PostAsync(
            new Uri($"http://127.0.0.1:{port}{Route}"),
            null
        );
        var count = await response.Content.ReadAsStringAsync();
        if (count != expected.ToString(CultureInfo.InvariantCulture))
        {
            throw new InvalidOperationException($"The count is {count} after {expected} requests.");
        }
    }
}
