using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.AspNetCore.Hosts;
using Waverless.Maintenance;

namespace Waverless.AspNetCore.Management;

/// <summary>Pausing triggers affects the whole cluster.</summary>
public sealed class TriggerRoutesTests
{
    private const string Api = "/_waverless/api/v1/";

    [DeepRunFact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task Pausing_triggers_also_applies_to_nodes_that_were_down_or_join_later()
    {
        await using var cluster = await WebCluster.StartAsync(
            3,
            (WebCluster.KeepsData, "yes"),
            ("Waverless:JoinPort", $"{FreePorts.Find()}")
        );
        await UntilAsync(cluster.Clients[1], ["1 running", "2 running", "3 running"]);
        await cluster.StopAsync(3);

        // Node 3 has left before the pause, and receives it after its restart.
        var paused = await AskAsync(cluster.Clients[1], HttpMethod.Post, "triggers/pause");
        Assert.Equal(["1 paused", "2 paused"], paused);

        await cluster.RestartAsync(3);
        Assert.Equal(["3 paused"], await AskAsync(cluster.Clients[2], "triggers?node=3"));
        using (var token = await cluster.Clients[0].PostAsync(Api + "cluster/tokens", null))
        {
            var invitation = await token.JsonAsync();
            using var joined = await cluster.JoinAsync(
                "four",
                invitation.GetProperty("address").GetString()!,
                invitation.GetProperty("token").GetString()
            );
            Assert.Equal(["4 paused"], await AskAsync(joined, "triggers?node=4"));
        }

        await cluster.StopJoinedAsync();
        var attention = await AttentionAsync(cluster.Clients[0]);
        Assert.False(Assert.Single(attention).TryGetProperty("node", out _));

        // A node that was down when the triggers were resumed also resumes them.
        await cluster.StopAsync(2);
        await AskAsync(cluster.Clients[0], HttpMethod.Post, "triggers/resume");
        await cluster.RestartAsync(2);
        Assert.Equal(["2 running"], await AskAsync(cluster.Clients[1], "triggers?node=2"));
        Assert.Empty(await AttentionAsync(cluster.Clients[0]));
    }

    [Fact]
    public async Task A_service_that_was_created_before_the_start_pauses_all_nodes()
    {
        var switches = new ConcurrentQueue<ITriggerSwitch>();
        await using var cluster = await WebCluster.StartAsync(
            2,
            waverless =>
                waverless.Services.AddSingleton<IHostedService>(services =>
                {
                    switches.Enqueue(services.GetRequiredService<ITriggerSwitch>());
                    return new Idle();
                })
        );

        await switches.First().PauseAsync(TestContext.Current.CancellationToken);

        await UntilAsync(cluster.Clients[0], ["1 paused", "2 paused"]);
    }

    [FullRunFact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task A_single_node_stays_paused_across_a_restart_until_the_cluster_resumes()
    {
        await using var cluster = await WebCluster.StartAsync(2, (WebCluster.KeepsData, "yes"));
        var (one, two) = (cluster.Clients[0], cluster.Clients[1]);
        Assert.Equal(["2 paused"], await AskAsync(one, HttpMethod.Post, "triggers/pause?node=2"));
        await UntilAsync(two, ["1 running", "2 paused"]);
        var attention = Assert.Single(await AttentionAsync(one));
        Assert.Equal(2, attention.GetProperty("node").GetInt32());
        await cluster.RestartAsync(2);
        await UntilAsync(two, ["1 running", "2 paused"]);
        await UntilAsync(one, ["1 running", "2 paused"]);

        Assert.Equal(
            ["1 running", "2 running"],
            await AskAsync(one, HttpMethod.Post, "triggers/resume")
        );
        using var unknown = await one.PostAsync(Api + "triggers/pause?node=9", null);
        await unknown.ProblemAsync(400, "bad_request");
    }

    /// <summary>
    /// Waits for an answer, because nodes find each other a moment after their start.
    /// </summary>
    private static async Task UntilAsync(HttpClient client, List<string> expected)
    {
        await Eventually.HoldsAsync(async () =>
            (await AskAsync(client, "triggers")).SequenceEqual(expected)
        );
    }

    private static Task<List<string>> AskAsync(HttpClient client, string path) =>
        AskAsync(client, HttpMethod.Get, path);

    /// <summary>Returns the state of each node that answers.</summary>
    private static async Task<List<string>> AskAsync(
        HttpClient client,
        HttpMethod method,
        string path
    )
    {
        using var request = new HttpRequestMessage(method, Api + path);
        using var response = await client.SendAsync(request);
        var json = await response.JsonAsync();
        var nodes = json.GetProperty("nodes").EnumerateArray().ToList();
        Assert.Equal(json.GetProperty("paused").GetBoolean(), nodes.Exists(IsPaused));
        return nodes.ConvertAll(node =>
            $"{node.GetProperty("node")} {(IsPaused(node) ? "paused" : "running")}"
        );
    }

    private static bool IsPaused(JsonElement node) => node.GetProperty("paused").GetBoolean();

    private static async Task<List<JsonElement>> AttentionAsync(HttpClient client)
    {
        using var response = await client.GetAsync(Api + "overview");
        return
        [
            .. (await response.JsonAsync())
                .GetProperty("attention")
                .EnumerateArray()
                .Where(one => one.GetProperty("code").GetString() == "triggers_paused"),
        ];
    }

    private sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
