using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.AspNetCore.Management;

/// <summary>Every node returns the history of the whole cluster.</summary>
public sealed class ClusterHistoryTests
{
    private const string Invocations = "/_waverless/api/v1/invocations";

    [Fact]
    public async Task An_invocation_can_be_listed_and_replayed_through_any_node()
    {
        const string Manifest = "fns: {echo: {http.post: {call: indirect}}}";
        await using var cluster = await WebCluster.StartAsync(2);
        using (var form = Zip.Form(("app", Zip.App("x", Manifest))))
        using (var upload = await cluster.Clients[0].PostAsync("/appmgmt/upload_app", form))
        {
            Assert.True(upload.IsSuccessStatusCode, await upload.Content.ReadAsStringAsync());
        }

        foreach (var client in cluster.Clients)
        {
            using var body = new StringContent("hello");
            using var response = await client.PostAsync("/app/echo", body);
            Assert.Equal("hello", await response.Content.ReadAsStringAsync());
        }

        var lists = new List<List<string>>();
        foreach (var client in cluster.Clients)
        {
            using var response = await client.GetAsync(
                Invocations + "?function=app/echo&trigger=http"
            );
            var entries = (await response.JsonAsync()).GetProperty("invocations").EnumerateArray();
            lists.Add([.. entries.Select(PathAndId)]);
        }

        Assert.Equal(2, lists[0].Count);
        Assert.Equal(lists[0], lists[1]);
        foreach (var client in cluster.Clients)
        {
            using var again = await client.PostAsync($"{Invocations}/{lists[0][0]}/replay", null);
            var output = (await again.JsonAsync()).GetProperty("output");
            Assert.Equal("hello", output.GetProperty("text").GetString());
        }
    }

    [DeepRunFact]
    public async Task A_node_that_was_stopped_during_an_erasure_erases_its_history_when_it_returns()
    {
        await using var cluster = await WebCluster.StartAsync(
            3,
            w => w.AddFunction("shop/echo", (string text) => text, f => f.Rpc()),
            (WebCluster.KeepsData, "true")
        );
        Node NodeOf(int id) => cluster.ServicesOf(id).GetRequiredService<Node>();
        var away = NodeOf(2).Cluster!.Owners.IsLocal(new("shop", 0)) ? 3 : 2;
        async Task<int> CountAsync() =>
            (await NodeOf(away).History!.ListAsync(new() { Text = "secret" })).Entries.Count;
        await Eventually.HoldsAsync(async () =>
        {
            await NodeOf(away)
                .Invoker.InvokeAsync(
                    new InvocationRequest("shop/echo", Payload.FromText("secret"))
                );
            return await CountAsync() > 0;
        });
        await cluster.RestartAsync(away);
        Assert.NotEqual(0, await CountAsync());
        await cluster.StopAsync(away);

        var store = cluster.ServicesOf(1).GetRequiredKeyedService<IKvStore>("shop");
        await Eventually.HoldsAsync(async () =>
            await Record.ExceptionAsync(async () => await store.EraseAsync("user")) is null
        );
        await cluster.RestartAsync(away);

        await Eventually.HoldsAsync(async () => await CountAsync() == 0);
    }

    private static string PathAndId(JsonElement entry)
    {
        Assert.Equal("/app/echo", entry.GetProperty("cause").GetProperty("path").GetString());
        return entry.GetProperty("id").GetString()!;
    }
}
