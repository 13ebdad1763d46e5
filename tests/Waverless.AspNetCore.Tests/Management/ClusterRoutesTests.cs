using System.Text.Json;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes that return the members and the state of the cluster.</summary>
public sealed class ClusterRoutesTests(SharedNodes nodes) : IClassFixture<SharedNodes>
{
    private const string Api = "/_waverless/api/v1";

    [Fact]
    public async Task The_members_route_returns_the_roles_tags_and_addresses_of_each_node()
    {
        await using var cluster = await WebCluster.StartAsync(
            2,
            ("Waverless:Nodes:2:Domain", "https://two.example/x"),
            ("Waverless:Nodes:2:Tags:0", "ssd"),
            ("Waverless:Nodes:2:Weight", "2.5")
        );
        var response = await SeeAllAsync(cluster.Clients[0], 2);
        Assert.Equal(1, response.GetProperty("self").GetInt32());
        Assert.True(response.GetProperty("epoch").GetInt64() > 0);
        var members = response.GetProperty("members").EnumerateArray().ToList();
        var (one, two) = (members[0], members[1]);
        Assert.Equal("alive", one.GetProperty("state").GetString());
        Assert.Equal(["meta", "master"], Words(one, "roles"));
        Assert.Equal(["meta", "worker"], Words(two, "roles"));
        Assert.Equal(["ssd"], Words(two, "tags"));
        Assert.Equal(2.5, two.GetProperty("weight").GetDouble());
        Assert.Equal($"127.0.0.1:{cluster.PortOf(2)}", two.GetProperty("address").GetString());
        Assert.Equal("https://two.example/x", two.GetProperty("http").GetString());
        Assert.Equal(
            $"http://127.0.0.1:{cluster.PortOf(1) + 1}",
            one.GetProperty("http").GetString()
        );
        Assert.True(two.GetProperty("takesWork").GetBoolean());
        Assert.True(two.GetProperty("since").GetDateTimeOffset() <= DateTimeOffset.UtcNow);
        Assert.NotEqual(one.GetProperty("life").GetString(), two.GetProperty("life").GetString());
    }

    [FullRunFact]
    public async Task Placement_names_the_owner_of_every_partition()
    {
        await using var cluster = await WebCluster.StartAsync(3);
        foreach (var app in (string[])["one", "two", "three"])
        {
            using var form = Zip.Form((app, Zip.App("x")));
            using var upload = await cluster.Clients[1].PostAsync("/appmgmt/upload_app", form);
            Assert.True(upload.IsSuccessStatusCode, await upload.Content.ReadAsStringAsync());
        }

        var views = new List<string>();
        foreach (var client in cluster.Clients)
        {
            var response = await GetAsync(client, "/cluster/placement");
            var nodes = response.GetProperty("nodes").EnumerateArray().ToList();
            Assert.Equal([2, 3], nodes.Select(node => node.GetProperty("node").GetInt32()));
            Assert.Equal(256, nodes.Sum(node => node.GetProperty("shards").GetInt32()));
            Assert.Equal(1, response.GetProperty("metadata").GetInt32());
            var apps = nodes
                .SelectMany(node => node.GetProperty("partitions").EnumerateArray())
                .Select(partition => partition.GetProperty("app").GetString());
            Assert.Equal(["one", "three", "two"], apps.Order(StringComparer.Ordinal));
            views.Add(response.GetRawText());

            var loads = (await GetAsync(client, "/partitions"))
                .GetProperty("partitions")
                .EnumerateArray();
            Assert.Equal(
                nodes
                    .SelectMany(
                        node => node.GetProperty("partitions").EnumerateArray(),
                        (node, one) => $"{one.GetProperty("app")} {node.GetProperty("node")}"
                    )
                    .Order(StringComparer.Ordinal),
                loads.Select(one => $"{one.GetProperty("app")} {one.GetProperty("node")}")
            );
        }

        Assert.Single(views.Distinct(StringComparer.Ordinal));
        var one = await GetAsync(cluster.Clients[0], "/cluster/placement?app=two");
        Assert.DoesNotContain("three", one.GetRawText(), StringComparison.Ordinal);
        Assert.Contains("two", one.GetRawText(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("members")]
    [InlineData("placement")]
    public async Task Cluster_routes_return_404_on_a_standalone_node(string what)
    {
        await using var node = await WebNode.StartAsync(_ => { });
        using var response = await node.Client.GetAsync($"{Api}/cluster/{what}");
        var problem = await response.ProblemAsync(404, "not_clustered");
        Assert.Contains("Waverless:Nodes", problem.Detail(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", "/cluster/members")]
    [InlineData("GET", "/cluster/placement")]
    [InlineData("GET", "/apps/app/versions")]
    [InlineData("POST", "/apps/app/rollback")]
    [ExpectsLog(LogId.ManagementRefused)]
    public async Task Cluster_and_version_routes_reject_cross_site_requests(
        string method,
        string path
    )
    {
        var node = await nodes.GetAsync(() => WebNode.StartAsync(_ => { }));
        using var request = new HttpRequestMessage(new HttpMethod(method), Api + path);
        request.Headers.Add("Sec-Fetch-Site", "cross-site");
        using var response = await node.Client.SendAsync(request);
        await response.ProblemAsync(403, "cross_site");
    }

    private static IEnumerable<string?> Words(JsonElement member, string list) =>
        member.GetProperty(list).EnumerateArray().Select(word => word.GetString());

    private static async Task<JsonElement> SeeAllAsync(HttpClient client, int count) =>
        await Eventually.ReadAsync(
            () => GetAsync(client, "/cluster/members"),
            view =>
                view.GetProperty("members")
                    .EnumerateArray()
                    .Count(m => m.GetProperty("life").GetString() != "0") == count
        );

    private static async Task<JsonElement> GetAsync(HttpClient client, string path)
    {
        using var response = await client.GetAsync(Api + path);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return await response.JsonAsync();
    }
}
