using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.AspNetCore.Hosts;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Management.Api;

public sealed class ExportRoutesTests(SharedNodes nodes) : IClassFixture<SharedNodes>
{
    private const string Root = "/_waverless/api/v1/";

    [FullRunTheory]
    [InlineData("tenant=acme")]
    [InlineData("app=desk")]
    [ExpectsLog(Faults.Functions, LogId.EventParked, LogId.ImportPaused)]
    public async Task Any_node_exports_erases_and_imports(string target)
    {
        await using var cluster = await WebCluster.StartAsync(2, w => BusyTenants.Add(w, 4));
        BusyTenants[] nodes = [new(cluster.ServicesOf(1)), new(cluster.ServicesOf(2))];
        var (job, other) = (await nodes[0].FillAsync("acme"), await nodes[1].FillAsync("globex"));
        foreach (var client in cluster.Clients)
        {
            using var export = await client.PostAsync($"{Root}export?{target}", null);
            using var lines = new StringContent(await export.Content.ReadAsStringAsync());
            using var refused = await client.PostAsync($"{Root}import?{target}", lines);
            await refused.ProblemAsync(409, "write_refused");

            Assert.Matches(
                "\"keys\":[1-9]",
                await CallAsync(client, "GET", "tenants/usage", "?tenant=acme")
            );
            await CallAsync(client, "POST", "tenants/erase", "?tenant=acme");
            Assert.DoesNotMatch(
                "\"keys\":[1-9]",
                await CallAsync(client, "GET", "tenants/usage", "?tenant=acme")
            );
            Assert.DoesNotContain("acme", await CallAsync(client, "GET", "logs"));
            Assert.Empty(
                (await nodes[0].FindAsync("acme")).Concat(await nodes[1].FindAsync("acme"))
            );
            Assert.Equal("""{"tenants":["globex"]}""", await CallAsync(client, "GET", "tenants"));

            await CallAsync(client, "POST", "import", $"?{target}&replace=true", lines);
            Assert.Contains($"export?{target}", await CallAsync(client, "GET", "audit"));
        }

        using (TenantScope.BeginAcross())
        {
            var paused =
                target == "app=desk" ? FlowTarget.ForApp("desk") : FlowTarget.ForKey("acme");
            await cluster.ServicesOf(1).GetRequiredService<IFlowControl>().ResumeAsync(paused);
        }

        await nodes[1].FinishAsync("acme", job);
        await nodes[0].FinishAsync("globex", other);
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions, LogId.EventParked, LogId.ImportPaused)]
    public async Task No_view_shows_part_of_an_import()
    {
        await using var node = await WebNode.StartAsync(w => BusyTenants.Add(w));
        var desk = new BusyTenants(node.Services);
        await desk.FillAsync("acme");
        await desk.FillAsync("globex");
        var lines = await desk.ExportAsync("acme");
        string[] views =
        [
            "entities/desk/DeskPerson?",
            "timers?",
            "counts/jobs?",
            "counts/workflows?",
            "kv/desk/history?key=person_1&",
            $"kv/desk/value?key=person_1&asOf={DateTime.UtcNow:O}&",
        ];

        await Assert.ThrowsAsync<OperationCanceledException>(() =>
            desk.ImportAsync("acme", lines, new() { Replace = true }, new InterruptAt(1))
        );

        Assert.Equal([503], await StatusesAsync(views, "tenant=acme"));
        Assert.Equal([503], await StatusesAsync(views[..4], ""));
        Assert.Equal([200], await StatusesAsync(views, "tenant=globex"));
        await desk.ImportAsync("acme", lines, new() { Replace = true });
        Assert.Equal([200], await StatusesAsync(views, "tenant=acme"));

        async Task<HashSet<int>> StatusesAsync(string[] paths, string filter)
        {
            var statuses = new HashSet<int>();
            foreach (var path in paths)
            {
                using var response = await node.Client.GetAsync(Root + path + filter);
                statuses.Add((int)response.StatusCode);
            }

            return statuses;
        }
    }

    [FullRunFact]
    public async Task The_log_has_no_line_of_a_run_that_outlasts_the_erasure_of_its_tenant()
    {
        var (began, erased, logged) = (
            new SemaphoreSlim(0),
            new TaskCompletionSource(),
            new SemaphoreSlim(0)
        );
        await using var node = await WebNode.StartAsync(w =>
            BusyTenants
                .Add(w)
                .AddFunction(
                    "desk/slow",
                    async (string text, FunctionContext context) =>
                    {
                        began.Release();
                        await erased.Task;
                        context.Log(LogLevel.Information, text);
                        logged.Release();
                    },
                    f => f.OnMessage()
                )
        );
        var desk = new BusyTenants(node.Services);
        await RunAsync("acme", "line-before");
        await RunAsync("globex", "line-other");

        await desk.EraseAsync("acme");
        erased.SetResult();
        await RunAsync("acme", "line-after");
        for (var run = 0; run < 3; run++)
        {
            await logged.WaitAsync();
        }

        var log = await CallAsync(node.Client, "GET", "logs");
        Assert.Equal(
            (false, true, true),
            (log.Contains("line-before"), log.Contains("line-other"), log.Contains("line-after"))
        );

        async Task RunAsync(string tenant, string text)
        {
            using var scope = TenantScope.Begin(tenant);
            await desk.Store.EnqueueTextAsync("slow", text);
            await began.WaitAsync();
        }
    }

    [Theory]
    [InlineData("export", 400)]
    [InlineData("export?app=shop&tenant=acme", 400)]
    [InlineData("export?app=none", 404)]
    [InlineData("import?app=shop&replace=yes", 400)]
    [InlineData("tenants/erase?tenant=acme&app=shop", 400)]
    [InlineData("tenants/erase?tenant=acme", 404)]
    public async Task An_unclear_target_is_refused(string path, int status)
    {
        var node = await nodes.GetAsync(() => WebNode.StartAsync(_ => { }));
        using var response = await node.Client.PostAsync(Root + path, null);
        Assert.Equal(status, (int)response.StatusCode);
    }

    private static async Task<string> CallAsync(
        HttpClient client,
        string method,
        string path,
        string query = "",
        HttpContent? body = null
    )
    {
        using var request = new HttpRequestMessage(new(method), Root + path + query)
        {
            Content = body,
        };
        using var response = await client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        new ResponseShapes().Check(ResponseShapes.Find(method, Root + path), text);
        return text;
    }
}
