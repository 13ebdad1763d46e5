using System.Net.WebSockets;
using System.Text;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Direct;

/// <summary>Requests with <c>call: direct</c> that are forwarded to another node.</summary>
public sealed class DirectClusterTests
{
    [FullRunFact]
    [ExpectsLog(LogId.ProcessEnded)]
    public async Task A_node_without_the_worker_role_forwards_direct_requests_to_a_worker()
    {
        await using var cluster = await WebCluster.StartAsync(
            2,
            ("Waverless:Processes:StartTimeout", "00:10:00")
        );
        var (master, worker) = (cluster.Clients[0], cluster.Clients[1]);
        await DirectNode.DeployAsync(master, "tested", DirectNode.Package());

        // Complete bodies in both directions, and access to the app's keys.
        await master.GetStringAsync("/tested/store?set=item_a&to=7");
        Assert.Equal("7", await master.GetStringAsync("/tested/store?get=item_a"));
        Assert.Equal("7", await worker.GetStringAsync("/tested/store?get=item_a"));
        using var sent = await master.PostAsync(
            "/tested/upload",
            new ByteArrayContent(new byte[3 << 20])
        );
        Assert.Equal($"{3 << 20}", await sent.Content.ReadAsStringAsync());
        var got = await master.GetByteArrayAsync($"/tested/download?bytes={3 << 20}");
        Assert.Equal(3 << 20, got.Length);

        // WebSockets.
        using var socket = new ClientWebSocket();
        var url = new UriBuilder(master.BaseAddress!) { Scheme = "ws", Path = "/tested/socket" };
        await socket.ConnectAsync(url.Uri, default);
        await socket.SendAsync("word"u8.ToArray(), WebSocketMessageType.Text, true, default);
        var buffer = new byte[100];
        var read = await socket.ReceiveAsync(buffer, default);
        Assert.Equal("word", Encoding.UTF8.GetString(buffer, 0, read.Count));
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);

        // Failures on the other node are reported to the caller.
        using var dead = await master.PostAsync("/tested/die", null);
        await dead.ProblemAsync(500, "trapped");
    }
}
