using System.Text.Json;
using Waverless.AspNetCore.Hosts;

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

    private static string PathAndId(JsonElement entry)
    {
        Assert.Equal("/app/echo", entry.GetProperty("cause").GetProperty("path").GetString());
        return entry.GetProperty("id").GetString()!;
    }
}
