using System.Net.Quic;
using System.Text.Json;

namespace Waverless.ClusterProcesses;

/// <summary>A cluster of processes in which only some nodes use QUIC.</summary>
[Collection(OneAtATime.Name)]
public sealed class MixedProtocolTests
{
    [DeepRunFact]
    public async Task A_node_without_quic_joins_under_load_and_the_other_nodes_keep_using_quic()
    {
        Assert.SkipUnless(QuicListener.IsSupported, "libmsquic is not installed");
        await using var cluster = await ProcessCluster.StartAsync(
            "Automatic",
            NodePlace.OnLoopback(2)
        );
        var tally = new Tally();
        var book = new LedgerBook(tally);
        var writing = Traffic.Start([.. cluster.Nodes], tally, book.AddAsync);

        await using var invited = await cluster.InviteAsync();
        var joined = cluster.Nodes[^1] = invited.With("--Waverless:Transport=Tcp");
        await joined.StartAsync();
        await cluster.SettleAsync(placement => ProcessCluster.AppsAt(placement, joined.Id) > 0);
        await writing.MoreAsync(200);
        await writing.StopAsync();

        tally.CheckAllResponded();
        await book.CheckAsync(cluster);
        await Eventually.ReadAsync(
            () => ReasonsAsync(cluster.Master),
            reasons =>
                reasons == "preferred peer_tcp_only preferred peer_tcp_only configured configured"
        );
    }

    private static async Task<string> ReasonsAsync(ProcessNode asked)
    {
        using var json = JsonDocument.Parse(
            await asked.Http.GetStringAsync("/_waverless/api/v1/nodes")
        );
        return string.Join(
            ' ',
            from node in json.RootElement.GetProperty("nodes").EnumerateArray()
            where node.TryGetProperty("connections", out _)
            from connection in node.GetProperty("connections").EnumerateArray()
            select connection.GetProperty("reason").GetString()
        );
    }
}
