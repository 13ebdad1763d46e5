using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management.Api;

public sealed class ExportRoutesTests
{
    private const string Root = "/_waverless/api/v1/";

    [FullRunTheory]
    [InlineData("tenant=acme")]
    [InlineData("app=desk")]
    [ExpectsLog(Faults.Functions, LogId.EventParked)]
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

            await CallAsync(client, "POST", "tenants/erase", "?tenant=acme");
            Assert.DoesNotContain("acme", await CallAsync(client, "GET", "logs"));
            Assert.Empty(
                (await nodes[0].FindAsync("acme")).Concat(await nodes[1].FindAsync("acme"))
            );
            Assert.Equal("""{"tenants":["globex"]}""", await CallAsync(client, "GET", "tenants"));

            await CallAsync(client, "POST", "import", $"?{target}&replace=true", lines);
            Assert.Contains($"export?{target}", await CallAsync(client, "GET", "audit"));
        }

        await nodes[1].FinishAsync("acme", job);
        await nodes[0].FinishAsync("globex", other);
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
        await using var node = await WebNode.StartAsync(_ => { });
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
