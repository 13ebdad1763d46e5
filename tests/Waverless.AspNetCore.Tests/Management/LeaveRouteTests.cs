using System.Text.Json;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management;

/// <summary>Nodes that leave the cluster move their partitions to other nodes first.</summary>
public sealed class LeaveRouteTests
{
    private const string Api = "/_waverless/api/v1/cluster";

    [DeepRunTheory]
    [InlineData(0, "?node=3")]
    [InlineData(2, "")]
    public async Task A_leaving_node_hands_over_its_partitions_and_all_apps_stay_available(
        int asked,
        string query
    )
    {
        await using var cluster = await WebCluster.StartAsync(3);
        var apps = Enumerable.Range(0, 6).Select(number => $"app{number}").ToList();
        foreach (var app in apps)
        {
            using var form = Zip.Form((app, Zip.App("x")));
            using var upload = await cluster.Clients[0].PostAsync("/appmgmt/upload_app", form);
            Assert.True(upload.IsSuccessStatusCode, await upload.Content.ReadAsStringAsync());
        }

        var response = await PostAsync(cluster.Clients[asked], $"leave{query}");
        Assert.Equal(3, response.GetProperty("node").GetInt32());
        Assert.Equal("left", response.GetProperty("state").GetString());
        foreach (var client in cluster.Clients)
        {
            // The other nodes receive the new placement map a moment later.
            await Eventually.HoldsAsync(async () => await OwnersAsync(client) is [2]);
        }

        await StopAsync(cluster, 3);
        foreach (var app in apps)
        {
            using var call = await cluster.Clients[0].GetAsync($"/{app}/version");
            Assert.True(call.IsSuccessStatusCode, await call.Content.ReadAsStringAsync());
        }

        // The node has already left, so this request changes nothing.
        await PostAsync(cluster.Clients[0], "leave?node=3");
    }

    [FullRunFact]
    public async Task The_last_worker_and_the_metadata_owner_cannot_leave()
    {
        await using var cluster = await WebCluster.StartAsync(2);
        await RefusedAsync(cluster, "leave", 409, "holds_metadata", "Node 1");
        await RefusedAsync(cluster, "leave?node=2", 409, "last_worker", "Node 2");
        await RefusedAsync(cluster, "leave?node=9", 404, "unknown_node", "1, 2");
        await RefusedAsync(cluster, "leave?node=x", 400, "bad_request", "'x'");
        Assert.Equal<int[]>([2], await OwnersAsync(cluster.Clients[0]));
    }

    [Fact]
    public async Task A_node_that_is_down_and_owns_partitions_cannot_leave()
    {
        await using var cluster = await WebCluster.StartAsync(3);
        await StopAsync(cluster, 3);
        await RefusedAsync(cluster, "leave?node=3", 409, "node_away", "Node 3 is down");
        Assert.Equal<int[]>([2, 3], await OwnersAsync(cluster.Clients[0]));
    }

    [DeepRunFact]
    public async Task A_rolling_restart_moves_no_partitions()
    {
        await using var cluster = await WebCluster.StartAsync(3, (WebCluster.KeepsData, "yes"));
        var before = await PlacementAsync(cluster.Clients[0]);
        for (var node = 1; node <= 3; node++)
        {
            await cluster.RestartAsync(node);
        }

        foreach (var client in cluster.Clients)
        {
            // The map's epoch is unchanged, so no partition was moved temporarily.
            Assert.Equal(before, await PlacementAsync(client));
        }
    }

    [DeepRunFact]
    public async Task A_node_that_has_left_gets_partitions_again_after_a_restart()
    {
        await using var cluster = await WebCluster.StartAsync(3, (WebCluster.KeepsData, "yes"));
        await PostAsync(cluster.Clients[0], "leave?node=3");
        await cluster.RestartAsync(3);
        await Eventually.HoldsAsync(async () => await OwnersAsync(cluster.Clients[0]) is [2, 3]);
    }

    [FullRunFact]
    public async Task When_the_last_two_workers_leave_concurrently_only_one_request_succeeds()
    {
        await using var cluster = await WebCluster.StartAsync(3);
        var responses = await Task.WhenAll(
            cluster.Clients[1].PostAsync($"{Api}/leave", null),
            cluster.Clients[2].PostAsync($"{Api}/leave", null)
        );
        Assert.Equal([200, 409], responses.Select(response => (int)response.StatusCode).Order());
        await responses
            .Single(response => !response.IsSuccessStatusCode)
            .ProblemAsync(409, "last_worker");
        Assert.Single(await OwnersAsync(cluster.Clients[0]));
        Array.ForEach(responses, response => response.Dispose());
    }

    [Fact]
    public async Task A_standalone_node_cannot_leave()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        using var response = await node.Client.PostAsync($"{Api}/leave", null);
        await response.ProblemAsync(404, "not_clustered");
    }

    [Fact]
    [ExpectsLog(LogId.ManagementRefused)]
    public async Task The_leave_route_rejects_cross_site_requests()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Api}/leave");
        request.Headers.Add("Sec-Fetch-Site", "cross-site");
        using var response = await node.Client.SendAsync(request);
        await response.ProblemAsync(403, "cross_site");
    }

    private static async Task StopAsync(WebCluster cluster, int node)
    {
        await cluster.StopAsync(node);

        // On a busy machine, the goodbye message may be lost. The other nodes then detect the
        // missing node.
        await Eventually.HoldsAsync(async () =>
            await StateOfAsync(cluster.Clients[0], node) is "left" or "out"
        );
    }

    private static async Task<string?> StateOfAsync(HttpClient client, int node)
    {
        using var response = await client.GetAsync($"{Api}/members");
        return (await response.JsonAsync())
            .GetProperty("members")
            .EnumerateArray()
            .Single(member => member.GetProperty("node").GetInt32() == node)
            .GetProperty("state")
            .GetString();
    }

    private static async Task<string> PlacementAsync(HttpClient client) =>
        await Eventually.ReadAsync(
            async () =>
            {
                using var response = await client.GetAsync($"{Api}/placement");
                return await response.Content.ReadAsStringAsync();
            },
            // At first, each node has a map that it has calculated itself.
            text => !text.Contains("\"epoch\":0,", StringComparison.Ordinal)
        );

    /// <summary>Returns the ids of the nodes that own partitions.</summary>
    private static async Task<int[]> OwnersAsync(HttpClient client)
    {
        using var response = await client.GetAsync($"{Api}/placement");
        return
        [
            .. (await response.JsonAsync())
                .GetProperty("nodes")
                .EnumerateArray()
                .Select(node => node.GetProperty("node").GetInt32()),
        ];
    }

    private static async Task<JsonElement> PostAsync(HttpClient client, string path)
    {
        using var response = await client.PostAsync($"{Api}/{path}", null);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return await response.JsonAsync();
    }

    private static async Task RefusedAsync(
        WebCluster cluster,
        string path,
        int status,
        string code,
        string detail
    )
    {
        using var response = await cluster.Clients[0].PostAsync($"{Api}/{path}", null);
        var problem = await response.ProblemAsync(status, code);
        Assert.Contains(detail, problem.Detail(), StringComparison.Ordinal);
    }
}
