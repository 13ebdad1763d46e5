using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management;

/// <summary>New hosts join the cluster with a token, which can be used once.</summary>
public sealed class JoinRouteTests
{
    private const string Api = "/_waverless/api/v1/cluster";

    [FullRunFact]
    public async Task A_joined_node_gets_apps_and_partitions_and_restarts_without_a_token()
    {
        await using var cluster = await StartAsync(2);
        using var form = Zip.Form(("app", Zip.App("x")));
        using var upload = await cluster.Clients[0].PostAsync("/appmgmt/upload_app", form);
        Assert.True(upload.IsSuccessStatusCode, await upload.Content.ReadAsStringAsync());

        var (address, token) = await InviteAsync(cluster);
        using (var client = await cluster.JoinAsync("three", address, token))
        {
            await UntilOwnersAsync(client, [2, 3]);
            await UntilOwnersAsync(cluster.Clients[0], [2, 3]);
            Assert.Equal("x", await client.GetStringAsync("/app/version"));
        }

        await cluster.StopJoinedAsync();
        // The node is stopped but has not left the cluster, so its partitions are not moved.
        await UntilOwnersAsync(cluster.Clients[0], [2, 3]);
        using var again = await cluster.JoinAsync("three", address, token: null);
        using (var members = await again.GetAsync($"{Api}/members"))
        {
            Assert.Equal(3, (await members.JsonAsync()).GetProperty("self").GetInt32());
        }

        using var left = await again.PostAsync($"{Api}/leave", null);
        Assert.True(left.IsSuccessStatusCode, await left.Content.ReadAsStringAsync());
        await UntilOwnersAsync(cluster.Clients[0], [2]);
    }

    [FullRunFact]
    [ExpectsLog(LogId.JoinRefused)]
    public async Task A_token_survives_a_restart_of_the_issuing_node_and_works_only_once()
    {
        await using var cluster = await StartAsync(2, (WebCluster.KeepsData, "yes"));
        var (address, token) = await InviteAsync(cluster);
        await cluster.RestartAsync(1);
        await Eventually.HoldsAsync(async () =>
        {
            try
            {
                (await cluster.JoinAsync("three", address, token)).Dispose();
                return true;
            }
            catch (InvalidOperationException e)
                when (e.Message.Contains("Unreachable", StringComparison.Ordinal))
            {
                // The port for join requests opens shortly after the start.
                return false;
            }
        });

        await RefusedAsync(cluster, address, token, "UsedToken", "was already used");
    }

    [FullRunFact]
    [ExpectsLog(LogId.JoinRefused)]
    public async Task An_invalid_token_or_join_setting_is_rejected_with_a_specific_reason()
    {
        await using var cluster = await StartAsync(2);
        var (address, token) = await InviteAsync(cluster);
        var (_, other) = await InviteAsync(cluster);
        var parts = token.Split('.');
        parts[3] = other.Split('.')[3];
        var wrong = string.Join('.', parts);
        await RefusedAsync(cluster, address, wrong, "WrongToken", "did not accept the token");
        await RefusedAsync(cluster, address, "wvl1.nonsense", "Token", "is not a valid join token");
        await RefusedAsync(cluster, address, "", "Token", "is not set");
        await RefusedAsync(cluster, "nowhere", token, "Address", "expected host:port");
        await RefusedAsync(
            cluster,
            address,
            token,
            "Spec",
            "contains 'meta'",
            ("Waverless:Join:Node:Spec:0", "meta"),
            ("Waverless:Join:Node:Spec:1", "worker")
        );
        await RefusedAsync(
            cluster,
            address,
            token,
            "Join",
            "lists nodes as well",
            ("Waverless:ClusterFile", "cluster.yaml")
        );
        var port = FreePorts.Find();
        await RefusedAsync(
            cluster,
            $"127.0.0.1:{port}",
            token,
            "Unreachable",
            "No node accepts join requests"
        );

        var (_, old) = await InviteAsync(cluster, "?lifetime=00:00:00.0010000");
        await Task.Delay(20);
        await RefusedAsync(cluster, address, old, "ExpiredToken", "has expired");

        // Rejected attempts have not used up the token.
        (await cluster.JoinAsync("three", address, token)).Dispose();
    }

    [Theory]
    [InlineData("x")]
    [InlineData("00:00:00")]
    [InlineData("7.00:00:01")]
    public async Task An_invalid_or_out_of_range_token_lifetime_returns_400(string lifetime)
    {
        await using var node = await WebNode.StartAsync(_ => { });
        using var response = await node.Client.PostAsync($"{Api}/tokens?lifetime={lifetime}", null);
        var problem = await response.ProblemAsync(400, "bad_request");
        Assert.Contains("up to 7 days", problem.Detail(), StringComparison.Ordinal);
    }

    [FullRunFact]
    public async Task Requesting_a_token_from_a_node_without_the_authority_key_returns_409()
    {
        await using var cluster = await StartAsync(2);
        var (address, token) = await InviteAsync(cluster);
        using var joined = await cluster.JoinAsync("three", address, token);
        using var response = await joined.PostAsync($"{Api}/tokens", null);
        var problem = await response.ProblemAsync(409, "no_authority");
        Assert.Contains("authority.pem", problem.Detail(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requesting_a_token_from_a_standalone_node_returns_404()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        using var response = await node.Client.PostAsync($"{Api}/tokens", null);
        await response.ProblemAsync(404, "not_clustered");
    }

    private static Task<WebCluster> StartAsync(
        int nodes,
        params (string Key, string? Value)[] settings
    ) => WebCluster.StartAsync(nodes, [("Waverless:JoinPort", $"{FreePorts.Find()}"), .. settings]);

    private static async Task<(string Address, string Token)> InviteAsync(
        WebCluster cluster,
        string query = ""
    )
    {
        using var response = await cluster.Clients[0].PostAsync($"{Api}/tokens{query}", null);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        var json = await response.JsonAsync();
        Assert.True(json.GetProperty("node").GetInt32() > 2);
        Assert.True(json.GetProperty("expires").TryGetDateTimeOffset(out _));
        return (json.GetProperty("address").GetString()!, json.GetProperty("token").GetString()!);
    }

    private static async Task RefusedAsync(
        WebCluster cluster,
        string address,
        string token,
        string named,
        string reason,
        params (string Key, string? Value)[] settings
    )
    {
        var refused = await Assert.ThrowsAnyAsync<InvalidOperationException>(() =>
            cluster.JoinAsync($"refused-{Guid.NewGuid():N}", address, token, settings)
        );
        Assert.Contains(named, refused.Message, StringComparison.Ordinal);
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Waits until exactly the given nodes own partitions, as seen by one node.</summary>
    private static async Task UntilOwnersAsync(HttpClient client, int[] expected)
    {
        await Eventually.HoldsAsync(async () =>
        {
            using var response = await client.GetAsync($"{Api}/placement");
            var placement = await response.JsonAsync();
            var owners = placement
                .GetProperty("nodes")
                .EnumerateArray()
                .Select(node => node.GetProperty("node").GetInt32());
            return placement.GetProperty("due").GetInt32() == 0 && owners.SequenceEqual(expected);
        });
    }
}
