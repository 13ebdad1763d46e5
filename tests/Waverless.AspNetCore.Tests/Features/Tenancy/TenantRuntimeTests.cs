using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scripts;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Tenancy;

/// <summary>Two tenants in one partition use the same keys in each runtime.</summary>
public sealed class TenantRuntimeTests
{
    private static readonly string[] Tenants = ["a", "ab"];

    [FullRunFact]
    public async Task A_component_counts_and_lists_only_the_keys_of_its_tenant()
    {
        var manifest =
            """fns: {web: {http.any: , kvs: {"{*}": [get, set]}, limits: {timeout: 5m}}}"""u8.ToArray();
        await using var node = await StartAsync();
        await node
            .Services.GetRequiredService<IApps>()
            .DeployAsync(
                "app",
                AppSource.FromFiles([
                    new(
                        "app.wasm",
                        await File.ReadAllBytesAsync(
                            Path.Combine(AppContext.BaseDirectory, "guests", "wasi.wasm")
                        )
                    ),
                    new("app.yaml", manifest),
                ])
            );

        foreach (var tenant in Tenants)
        {
            Assert.Equal("1 ", await AskAsync(node, tenant, "web/count?k"));
            Assert.Equal("1 ", await AskAsync(node, tenant, $"web/count?{tenant}"));
            Assert.Equal("a a a ", await AskAsync(node, tenant, "web/list?k"));
            Assert.Equal(
                string.Concat(Enumerable.Repeat($"{tenant}/a k/a ", 3)),
                await AskAsync(node, tenant, "web/list?default")
            );
        }
    }

    [FullRunFact]
    public async Task A_process_sees_only_the_keys_of_its_tenant_in_direct_and_indirect_calls()
    {
        await using var node = await StartAsync(w =>
            w.Configure(options => options.Processes.StartTimeout = TimeSpan.FromMinutes(10))
        );
        const string Manifest = """
            fns:
              store: {http.get: {call: direct}, kvs: {"item_{}": [get, set]}}
              set: {http.post: {call: indirect}, kvs: {"item_{}": [set]}}
              scan: {http.post: {call: indirect}, kvs: {"item_{*}": [get]}}
            """;
        await DirectNode.DeployAsync(node.Client, "app", DirectNode.Package(manifest: Manifest));

        foreach (var tenant in Tenants)
        {
            Assert.Equal("none", await AskAsync(node, tenant, "store?get=item_1"));
            Assert.Equal("", await AskAsync(node, tenant, "scan", "item_"));
            await AskAsync(node, tenant, $"store?set=item_1&to={tenant}");
            await AskAsync(node, tenant, "set", $"item_2 {tenant}");
        }

        Assert.Equal("item_1=a,item_2=a", await AskAsync(node, "a", "scan", "item_"));
        Assert.Equal("ab", await AskAsync(node, "ab", "store?get=item_2"));
    }

    [FullRunFact]
    public async Task A_script_its_grant_and_its_draft_see_only_the_keys_of_their_tenant()
    {
        await using var node = await StartAsync(
            JavaScriptEngine.AddOrSkip()
                + (
                    w =>
                        w.AddScripts(scripts =>
                            scripts.Grant(
                                "motto",
                                async (
                                    ICurrentTenant tenant,
                                    [FromKeyedServices("app")] IKvStore store
                                ) => $"{tenant.Id}:{await store.GetTextAsync("motto")}"
                            )
                        )
                )
        );
        var script = Script.JavaScript(
            """
            export async function count(_, { store, motto }) {
              await store.set('n', (await store.get('n') ?? 0) + 1);
              return [await store.get('n'), await motto()];
            }
            """
        );
        await node.Services.GetRequiredService<IApps>().DeployAsync("app", script);

        foreach (var tenant in Tenants)
        {
            using var scope = TenantScope.Begin(tenant);
            await node
                .Services.GetRequiredKeyedService<IKvStore>("app")
                .SetTextAsync("motto", tenant);
            var result = await node
                .Services.GetRequiredService<IFunctionInvoker>()
                .InvokeAsync(new("app/count"));
            var trial = await node
                .Services.GetRequiredService<IScripts>()
                .TryAsync("app", script, "count");

            Assert.Equal($"[1,\"{tenant}:{tenant}\"]", result.Error ?? result.Text);
            Assert.Equal($"[2,\"{tenant}:{tenant}\"]", trial.Error ?? trial.Output);
            Assert.Equal("n", Assert.Single(trial.Writes).Key);
        }
    }

    private static Task<WebNode> StartAsync(Action<IWaverlessBuilder>? more = null) =>
        WebNode.StartAsync(more + (w => w.UseTenants(tenants => tenants.FromHeader("Tenant"))));

    private static async Task<string> AskAsync(
        WebNode node,
        string tenant,
        string path,
        string? body = null
    )
    {
        using var request = new HttpRequestMessage(
            body is null ? HttpMethod.Get : HttpMethod.Post,
            $"/app/{path}"
        )
        {
            Headers = { { "Tenant", tenant } },
            Content = body is null ? null : new StringContent(body),
        };
        using var response = await node.Client.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }
}
