using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Cluster;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Nodes;

namespace Waverless.AspNetCore.Management;

/// <summary>Every node returns the dead letters of the whole cluster.</summary>
public sealed class ClusterDeadLetterRoutesTests
{
    private const string Api = "/_waverless/api/v1/";
    private const string Letters = Api + "dead-letters";
    private const string Manifest =
        "fns: {fail: {condition: {kv_set: 0}, kvs: {'bad_{}': [set]}, retry: {attempts: 1}}}";

    [FullRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task Any_node_lists_and_drops_each_dead_letter_exactly_once()
    {
        await using var cluster = await StartAsync();
        foreach (var client in cluster.Clients)
        {
            Assert.Equal(["bad_1", "bad_2"], await KeysAsync(client));
        }

        using var drop = await cluster.Clients[1].PostAsync(Letters + "/drop?app=app", null);
        Assert.Equal(2, (await drop.JsonAsync()).GetProperty("dropped").GetInt32());
        Assert.Empty(await KeysAsync(cluster.Clients[2]));
    }

    [FullRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task Each_node_shows_replays_and_drops_single_dead_letters()
    {
        await using var cluster = await StartAsync();
        var listed = await ListAsync(cluster.Clients[0], "?app=app");
        var home = listed[0].GetProperty("node").GetInt32();
        Assert.Equal(2, (await ListAsync(cluster.Clients[1], $"?node={home}")).Count);
        Assert.Empty(await ListAsync(cluster.Clients[1], $"?node={(home % 3) + 1}"));
        var ids = listed.ConvertAll(letter => letter.GetProperty("id").GetString()!);
        foreach (var client in cluster.Clients)
        {
            using var one = await client.GetAsync($"{Letters}/{ids[0]}");
            var letter = await one.JsonAsync();
            Assert.Equal("bad_1", letter.GetProperty("key").GetString());
            Assert.Equal(1, letter.GetProperty("errors").GetArrayLength());
        }

        var other = cluster.Clients[home % 3];
        using var replay = await other.PostAsync($"{Letters}/{ids[0]}/replay", null);
        Assert.Equal(1, (await replay.JsonAsync()).GetProperty("replayed").GetInt32());
        using var drop = await other.DeleteAsync($"{Letters}/{ids[1]}");
        Assert.Equal(1, (await drop.JsonAsync()).GetProperty("dropped").GetInt32());
        using var gone = await other.DeleteAsync($"{Letters}/{ids[1]}");
        Assert.Equal(404, (int)gone.StatusCode);
    }

    [FullRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task Dead_letter_views_requested_by_nodes_of_the_previous_version_are_still_served()
    {
        await using var cluster = await StartAsync();
        var home = (await ListAsync(cluster.Clients[0], ""))[0].GetProperty("node").GetUInt32();
        Task<JsonElement> AskAsync(string view, string argument, string value) =>
            ReadViewAsync(cluster, new NodeId(home), view, argument, value);

        var page = await AskAsync("dead-letters", "limit", "1");
        var letter = Assert.Single(page.GetProperty("deadLetters").EnumerateArray());
        Assert.Equal("bad_1", letter.GetProperty("key").GetString());
        var id = letter.GetProperty("id").GetString()!;
        Assert.Equal(id, page.GetProperty("next").GetString());
        var detail = await AskAsync("dead-letters/detail", "id", id);
        Assert.Equal(1, detail.GetProperty("errors").GetArrayLength());
        foreach (
            var (view, argument, value, count) in new[]
            {
                ("dead-letters/drop", "id", id, 1),
                ("dead-letters/drop", "id", id, 0),
                ("dead-letters/drop", "key", "good", 0),
                ("dead-letters/replay", "app", "app", 1),
            }
        )
        {
            var changed = await AskAsync(view, argument, value);
            Assert.Equal(count, changed.GetProperty("count").GetInt32());
        }
    }

    /// <summary>
    /// Requests a view of a node from another node, as nodes of the previous version do.
    /// </summary>
    private static async Task<JsonElement> ReadViewAsync(
        WebCluster cluster,
        NodeId node,
        string view,
        string argument,
        string value
    )
    {
        var other = cluster.ServicesOf(node.Value == 1 ? 2 : 1).GetRequiredService<Node>();
        var response = await other.Cluster!.Peers.RequestAsync(
            node,
            ClusterMessages.View,
            new ViewRequest { Name = view, Arguments = { [argument] = value } },
            ViewReply.Parser,
            TimeSpan.FromSeconds(30),
            TestContext.Current.CancellationToken
        );
        Assert.Equal("", response.Reply?.Message);
        return JsonDocument.Parse(response.Reply!.Json.Memory).RootElement;
    }

    /// <summary>Starts a cluster with dead letters for the keys bad_1 and bad_2.</summary>
    private static async Task<WebCluster> StartAsync()
    {
        var cluster = await WebCluster.StartAsync(3);
        using (var form = Zip.Form(("app", Zip.App("x", Manifest))))
        using (var upload = await cluster.Clients[0].PostAsync("/appmgmt/upload_app", form))
        {
            Assert.True(upload.IsSuccessStatusCode, await upload.Content.ReadAsStringAsync());
        }

        foreach (var key in (string[])["bad_1", "bad_2"])
        {
            using var value = new StringContent("x");
            using var set = await cluster
                .Clients[0]
                .PutAsync(Api + "kv/app/value?key=" + key, value);
            Assert.True(set.IsSuccessStatusCode, await set.Content.ReadAsStringAsync());
        }

        await Eventually.HoldsAsync(async () =>
            (await KeysAsync(cluster.Clients[0])).Distinct().Count() >= 2
        );

        return cluster;
    }

    private static async Task<List<string?>> KeysAsync(HttpClient client) =>
        (await ListAsync(client, "?app=app")).ConvertAll(item =>
            item.GetProperty("key").GetString()
        );

    private static async Task<List<JsonElement>> ListAsync(HttpClient client, string query)
    {
        using var response = await client.GetAsync(Letters + query);
        return [.. (await response.JsonAsync()).GetProperty("deadLetters").EnumerateArray()];
    }
}
