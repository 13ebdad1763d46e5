using System.Net;
using System.Net.Sockets;
using Waverless.Experiments.Networks;

namespace Waverless.Cli.Experiments;

/// <summary>Tests the relay with real connections and a fake clock.</summary>
public sealed class RelayTests : IAsyncDisposable
{
    /// <summary>1,000 bytes take 1 ms.</summary>
    private static readonly NetworkLimits Limits = new(8_000_000, TimeSpan.FromMilliseconds(50));

    private readonly WatchedClock _clock = new();
    private readonly TcpListener _server = new(IPAddress.Loopback, 0);
    private readonly List<Socket> _sockets = [];
    private readonly ShapedLink _clientLink;
    private readonly ShapedLink _serverLink;
    private readonly Relay _relay;

    public RelayTests()
    {
        _server.Start();
        (_clientLink, _serverLink) = (new(Limits, _clock), new(Limits, _clock));
        _relay = new Relay((IPEndPoint)_server.LocalEndpoint, _clientLink, _serverLink);
    }

    [Fact]
    public async Task Each_direction_takes_the_link_delay_plus_the_transmission_time()
    {
        var (client, server) = await ConnectAsync();
        foreach (var (from, to, bytes) in new[] { (client, server, 1_000), (server, client, 500) })
        {
            await from.WriteAsync(new byte[bytes]);

            var wait = await _clock.NextTimerAsync();
            Assert.Equal(Limits.Delay + TimeSpan.FromMicroseconds(bytes), wait);
            Assert.False(to.DataAvailable);
            _clock.Advance(wait);
            await to.ReadExactlyAsync(new byte[bytes]);
        }

        Assert.Equal((1_000, 500), (_clientLink.Bytes, _serverLink.Bytes));
    }

    [Fact]
    public async Task Connections_of_a_node_share_its_bandwidth_and_deliver_all_bytes_in_order()
    {
        var data = new byte[500_000];
        new Random(1).NextBytes(data);
        var (first, second) = (await ConnectAsync(), await ConnectAsync());

        var transfers = Task.WhenAll(TransferAsync(first, data), TransferAsync(second, data));
        await _clock.RunAsync(transfers);

        Assert.All(await transfers, received => Assert.Equal(data, received));
        Assert.InRange(_clock.Elapsed, TimeSpan.FromSeconds(1) + Limits.Delay, TimeSpan.MaxValue);
    }

    [Fact]
    public async Task The_delay_does_not_add_up_for_data_that_is_sent_together()
    {
        using var source = new MemoryStream(new byte[9_000]);
        using var destination = new MemoryStream();

        await _clock.RunAsync(_clientLink.CopyAsync(source, destination, default));

        Assert.Equal(9_000, destination.Length);
        Assert.Equal(Limits.Delay + TimeSpan.FromMilliseconds(9), _clock.Elapsed);
    }

    [Fact]
    public async Task A_link_stops_reading_when_it_holds_the_maximum_number_of_chunks()
    {
        var link = new ShapedLink(Limits with { BitsPerSecond = 100_000_000_000 }, _clock);
        using var source = new MemoryStream(new byte[2 * ShapedLink.MaxChunks * link.ChunkBytes]);

        var copy = link.CopyAsync(source, Stream.Null, default);

        // One chunk waits for its delivery, and one for a place in the queue.
        Assert.InRange(
            link.Bytes / link.ChunkBytes,
            ShapedLink.MaxChunks,
            ShapedLink.MaxChunks + 2
        );
        await _clock.RunAsync(copy);
        Assert.Equal(source.Length, link.Bytes);
    }

    [Fact]
    public async Task A_connection_is_closed_if_its_server_resets_it()
    {
        var (client, server) = await ConnectAsync();

        server.Socket.Close(timeout: 0);

        Assert.Equal(0, await client.ReadAsync(new byte[1]));
    }

    public async ValueTask DisposeAsync()
    {
        await _relay.DisposeAsync();
        _sockets.ForEach(socket => socket.Dispose());
        _server.Dispose();
    }

    private static async Task<byte[]> TransferAsync(
        (NetworkStream Client, NetworkStream Server) connection,
        byte[] data
    )
    {
        using var received = new MemoryStream();
        var receiving = connection.Server.CopyToAsync(received);
        await connection.Client.WriteAsync(data);
        connection.Client.Socket.Shutdown(SocketShutdown.Send);
        await receiving;
        return received.ToArray();
    }

    private async Task<(NetworkStream Client, NetworkStream Server)> ConnectAsync()
    {
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, _relay.Port);
        var server = await _server.AcceptSocketAsync();
        _sockets.AddRange(client, server);
        return (new NetworkStream(client), new NetworkStream(server));
    }
}
